package revert

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource/config"
	"go.yaml.in/yaml/v3"
)

// settings is a flattened stack configuration. It maps paths such as topics[orders].config.retention.ms to values,
// so that comments, key order and list order do not count as changes.
type settings map[string]string

// present is the value of a section or list element that exists.
const present = "present"

// parseFile flattens the configuration in a stack file.
func parseFile(text []byte) (settings, error) {
	encoded, err := configOf(text)
	if err != nil {
		return nil, err
	}
	return parseJSON(encoded)
}

// configOf returns the configuration of a stack file in the form that Pulumi stores in a stack's history.
func configOf(text []byte) ([]byte, error) {
	var file struct {
		Config config.Map `yaml:"config"`
	}
	if err := yaml.Unmarshal(text, &file); err != nil {
		return nil, err
	}
	return json.Marshal(file.Config)
}

// parseJSON flattens a configuration in the form that Pulumi stores in a stack's history.
func parseJSON(text []byte) (settings, error) {
	var keys map[string]any
	if err := json.Unmarshal(text, &keys); err != nil {
		return nil, err
	}
	s := settings{}
	for key, value := range keys {
		if key == "weir:cluster" {
			key = ""
		}
		s.add(key, value)
	}
	delete(s, "")
	return s, nil
}

func (s settings) add(path string, value any) {
	switch v := value.(type) {
	case map[string]any:
		if ciphertext, ok := v["secure"].(string); ok && len(v) == 1 {
			s[path] = secretPrefix + fingerprint(ciphertext)
			return
		}
		s[path] = present
		for key, child := range v {
			s.add(strings.TrimPrefix(path+"."+key, "."), child)
		}
	case []any:
		s[path] = present
		for _, element := range v {
			if object, ok := element.(map[string]any); ok && object["name"] != nil {
				s.add(path+"["+scalar(object["name"])+"]", element)
			} else {
				s[path+"["+scalar(element)+"]"] = present
			}
		}
	case nil:
		s[path] = present
	default:
		s[path] = scalar(v)
	}
}

func scalar(value any) string {
	switch v := value.(type) {
	case string:
		return v
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case map[string]any, []any:
		text, _ := json.Marshal(v) // decoded from JSON, so it always encodes
		return string(text)
	}
	return fmt.Sprint(value)
}

// differs reports whether two configurations disagree about a path. An unset path differs from every value.
func (s settings) differs(other settings, path string) bool {
	a, inA := s[path]
	b, inB := other[path]
	return inA != inB || a != b
}

// describe returns the change of a path from one configuration to another.
func describe(path string, from, to settings) string {
	was, had := from[path]
	now, has := to[path]
	switch {
	case !has && (was == present || strings.HasPrefix(was, secretPrefix)):
		return path + " would be removed"
	case !has:
		return fmt.Sprintf("%s would be unset (currently %s)", path, was)
	case !had && (now == present || strings.HasPrefix(now, secretPrefix)):
		return path + " would be added back"
	case !had:
		return fmt.Sprintf("%s would be set to %s (currently unset)", path, now)
	case strings.HasPrefix(was, secretPrefix), strings.HasPrefix(now, secretPrefix):
		return path + " would revert to its previous value"
	}
	return fmt.Sprintf("%s would change from %s to %s", path, was, now)
}

// ChangedKeys returns the sorted paths in which two configurations in JSON differ. An added or removed section stands for
// all paths in it.
func ChangedKeys(before, after []byte) (keys []string, err error) {
	was, errBefore := parseJSON(before)
	now, errAfter := parseJSON(after)
	if err := cmp.Or(errBefore, errAfter); err != nil {
		return nil, err
	}
	paths, sections := maps.Clone(was), map[string]bool{}
	maps.Copy(paths, now)
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		if was.differs(now, path) && !within(path, sections) {
			keys, sections[path] = append(keys, path), paths[path] == present
		}
	}
	return keys, nil
}
