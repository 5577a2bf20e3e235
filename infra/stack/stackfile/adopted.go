package stackfile

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"weir/infra/stack/config"
)

// AdoptedSections is like [Sections], but for a cluster that is being adopted. It adds comments and an empty list of
// topics, and writes every setting as the string that the servers have.
func AdoptedSections(c config.Config) ([]byte, error) {
	n := toNode(reflect.ValueOf(config.Config{ZooKeeper: c.ZooKeeper, Kafka: c.Kafka}))
	n.Content = append(n.Content, scalar("topics"), &yaml.Node{Kind: yaml.SequenceNode})
	arrangeAdopted("", n)
	n.Content[0].HeadComment = "adopt: true replaces the existing servers and keeps their data."
	servers, err := indented(n)
	if err != nil {
		return nil, err
	}
	users, err := Sections(config.Config{Users: c.Users})
	return append(servers, users...), err
}

// adoptedOrder holds the order of the keys below a path, which puts the ids and the data first. Any other key follows
// them.
var adoptedOrder = map[string][]string{
	"zookeeper": {
		"adopt", "members", "dataDir", "clientPort", "peerPort", "electionPort", "tickTime", "initLimit", "syncLimit",
		"heap", "jvmOptions", "config",
	},
	"kafka": {
		"adopt", "mode", "brokers", "controllers", "controllerDataDir", "controllerHeap", "voters", "version",
		"dataDir", "dataDirs", "port", "listeners", "externalListeners", "allowAnonymous", "secrets", "bind", "chroot",
		"heap", "jvmOptions", "openFiles", "release", "config", "controllerConfig", "overrides",
	},
	"kafka.externalListeners": {"name", "port", "protocol", "bind", "advertised", "machines"},
	"kafka.listeners":         {"name", "port", "protocol"},
}

const existingSettingsComment = "Settings of the running cluster. Removing a line restores weir's default."

// adoptedComments holds the comment above the key at a path.
var adoptedComments = map[string]string{
	"zookeeper.adopt":        "Remove this key after adoption, so that ZooKeeper listens only on the machines' addresses.",
	"zookeeper.config":       existingSettingsComment,
	"kafka.config":           existingSettingsComment,
	"kafka.listeners":        "The first listener is the inter-broker listener.",
	"kafka.allowAnonymous":   "Clients can connect without credentials (see docs/security.md).",
	"kafka.secrets":          "The values of these settings are stored above as encrypted secrets.",
	"kafka.controllerConfig": "Settings that differ between the dedicated controllers and the brokers.",
	"kafka.overrides":        "Brokers whose settings differ from those above.",
	"topics":                 "List the topics that weir should manage. Other existing topics are left unchanged.",
}

// arrangeAdopted sets the order, comments and styles of the node at a path and of the nodes below it. The entries of a
// list have the list's path.
func arrangeAdopted(path string, n *yaml.Node) {
	switch path {
	case "zookeeper.members", "kafka.brokers", "kafka.controllers":
		sortPairs(n, cmp.Compare[string])
	case "kafka.voters", "kafka.overrides.machines", "kafka.release":
		if n.Kind != yaml.ScalarNode {
			n.Style = yaml.FlowStyle
		}
	case "kafka.listeners":
		if n.Kind == yaml.MappingNode {
			n.Style = yaml.FlowStyle
		}
	case "kafka.release.sha256", "kafka.externalListeners.bind", "kafka.externalListeners.advertised":
		n.Style = yaml.DoubleQuotedStyle
	case "kafka.externalListeners.machines":
		n.Style = 0 // one machine on each line
		for _, item := range n.Content {
			item.Style = yaml.DoubleQuotedStyle
		}
	case "zookeeper.config", "kafka.config", "kafka.controllerConfig", "kafka.overrides.config":
		for i, item := range n.Content {
			n.Content[i] = scalar(item.Value)
		}
	}
	switch n.Kind {
	case yaml.MappingNode:
		order := adoptedOrder[path]
		sortPairs(n, func(a, b string) int { return cmp.Compare(rankIn(order, a), rankIn(order, b)) })
		for pair := range slices.Chunk(n.Content, 2) {
			below := strings.TrimPrefix(path+"."+pair[0].Value, ".")
			pair[0].HeadComment = adoptedComments[below]
			arrangeAdopted(below, pair[1])
		}
	case yaml.SequenceNode:
		for _, item := range n.Content {
			arrangeAdopted(path, item)
		}
	default:
		if strings.ContainsAny(n.Value, ",[]{}\n") { // the value stays valid if the user moves it into flow style
			n.Style = yaml.DoubleQuotedStyle
		}
	}
}

// rankIn returns the position of a key in an order, or the order's length if it is not listed.
func rankIn(order []string, key string) int {
	if i := slices.Index(order, key); i >= 0 {
		return i
	}
	return len(order)
}

// sortPairs sorts a mapping by its keys. Keys that compare as equal keep their order.
func sortPairs(n *yaml.Node, compare func(a, b string) int) {
	pairs := slices.Collect(slices.Chunk(n.Content, 2))
	slices.SortStableFunc(pairs, func(a, b []*yaml.Node) int { return compare(a[0].Value, b[0].Value) })
	n.Content = slices.Concat(pairs...)
}
