package stackfile

import (
	"bytes"
	"cmp"
	"errors"
	"reflect"
	"slices"

	"go.yaml.in/yaml/v3"

	"weir/infra/stack/config"
)

// FileOf rebuilds a Pulumi.<stack>.yaml from the config that Pulumi records for each run, which is JSON with
// encrypted secrets.
func FileOf(recorded []byte, salt string) ([]byte, error) {
	var doc yaml.Node
	if err := yaml.Unmarshal(recorded, &doc); err != nil || len(doc.Content) == 0 || doc.Content[0].Kind != yaml.MappingNode {
		return nil, cmp.Or(err, errors.New("no configuration was recorded for the last run"))
	}
	for key, cluster := range ConfigPairs(doc.Content[0]) {
		if key == config.KeyCluster && cluster.Kind == yaml.MappingNode {
			sortKeys(cluster, reflect.TypeFor[config.Config]())
		}
	}
	unfold(doc.Content[0], 0)
	var text bytes.Buffer
	e := yaml.NewEncoder(&text)
	e.SetIndent(2)
	err := e.Encode(map[string]*yaml.Node{"config": doc.Content[0]})
	if salt == "" {
		return text.Bytes(), err
	}
	return WithSalt(text.Bytes(), salt), err
}

// sortKeys recursively sorts a section's keys into the order of its struct fields, which is the conventional
// order in stack files.
func sortKeys(n *yaml.Node, section reflect.Type) {
	for section.Kind() == reflect.Pointer {
		section = section.Elem()
	}
	switch {
	case n.Kind == yaml.SequenceNode && section.Kind() == reflect.Slice, n.Kind == yaml.MappingNode && section.Kind() == reflect.Map:
		for _, child := range n.Content {
			sortKeys(child, section.Elem())
		}
	case n.Kind == yaml.MappingNode && section.Kind() == reflect.Struct:
		was := n.Content
		n.Content = nil
		for _, f := range config.Fields(section) {
			for i := 0; i < len(was); i += 2 {
				if was[i].Value == f.Tag.Get("yaml") {
					sortKeys(was[i+1], f.Type)
					n.Content = append(n.Content, was[i], was[i+1])
					was = slices.Delete(was, i, i+2)
				}
			}
		}
		n.Content = append(n.Content, was...)
	}
}

// sectionDepth is the nesting depth of the keys inside a cluster's sections.
const sectionDepth = 3

// unfold converts a node parsed from JSON to block style down to sectionDepth, and removes unnecessary quotes.
func unfold(n *yaml.Node, depth int) {
	n.Style = 0
	if depth >= sectionDepth && n.Kind != yaml.ScalarNode {
		n.Style = yaml.FlowStyle
	}
	for _, child := range n.Content {
		unfold(child, depth+1)
	}
}
