package mirror

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/google/renameio/v2"

	"weir/provision/connect/lag"
	"weir/provision/kafka/data/logcompare"
	"weir/provision/message/hint"
)

// identity holds the topics and the rules of a comparison. Its result says nothing about any others.
type identity struct {
	SourceID string `json:"sourceId"`
	TargetID string `json:"targetId"`
	Shared   bool   `json:"shared,omitempty"`
	// IgnoreTime is set only in the files of older versions. Such a part is compared again.
	IgnoreTime bool `json:"ignoreTime,omitempty"`
	Compacted  bool `json:"-"`
}

func (o observation) identity(p lag.Partition) identity {
	source, target := o.source.topics[p.Topic], o.target.topics[p.Topic]
	return identity{SourceID: source.id, TargetID: target.id, Shared: o.shared(p.Topic), Compacted: source.settings.compacts() || target.settings.compacts()}
}

// comparedPart is the part of a partition that was equal.
type comparedPart struct {
	identity
	Marks []logcompare.Mark `json:"marks"`
}

func (o observation) resumeKey(p lag.Partition) string { return o.Name + "/" + p.String() }

func (c *Comparison) marks(o observation, p lag.Partition) []logcompare.Mark {
	c.mu.Lock()
	defer c.mu.Unlock()
	if part := c.compared[o.resumeKey(p)]; part.identity == o.identity(p) {
		return part.Marks
	}
	return nil
}

// remember omits a partition whose records can change unnoticed: by compaction, or with a topic that has no id.
func (c *Comparison) remember(o observation, p lag.Partition, marks []logcompare.Mark) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if id := o.identity(p); id.Compacted || id.SourceID == "" || id.TargetID == "" {
		delete(c.compared, o.resumeKey(p))
	} else {
		c.compared[o.resumeKey(p)] = comparedPart{id, marks}
	}
}

// invalidate forgets the partitions that are compacted or have a harmful setting, because nothing shows that once the
// setting is reverted. It saves the loaded file immediately, in case the command is killed. The source may be missing from o.
func (c *Comparison) invalidate(o observation) error {
	c.mu.Lock()
	before := len(c.compared)
	for p := range o.target.ranges {
		if o.identity(p).Compacted || len(o.harmfulSettings(p.Topic)) > 0 {
			delete(c.compared, o.resumeKey(p))
		}
	}
	changed := len(c.compared) < before
	c.mu.Unlock()
	if !changed || c.loaded == "" {
		return nil
	}
	return c.Save(c.loaded)
}

const resumeFormat = "weir mirror comparison 1"

// resumeFile is the JSON document from which a later command continues a comparison.
type resumeFile struct {
	Format     string                  `json:"format"`
	Partitions map[string]comparedPart `json:"partitions"`
}

// Load reads a file that [Comparison.Save] wrote, unless it is missing or empty. Call it before comparing.
func (c *Comparison) Load(path string) error {
	c.loaded = path
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil || len(text) == 0 {
		return err
	}
	var file resumeFile
	if json.Unmarshal(text, &file) != nil || file.Format != resumeFormat || file.Partitions == nil {
		return hint.Wrap(fmt.Errorf("%s is not a saved comparison, or its content or encoding was changed", path), "specify a new file, to compare all records")
	}
	c.compared = file.Partitions
	return nil
}

// Save replaces the file atomically.
func (c *Comparison) Save(path string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	text, err := json.Marshal(resumeFile{resumeFormat, c.compared})
	if err == nil {
		err = renameio.WriteFile(path, append(text, '\n'), 0o600, renameio.WithTempDir(filepath.Dir(path)))
	}
	if err != nil {
		return fmt.Errorf("save the comparison in %s: %w", path, err)
	}
	return nil
}
