package include

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"weir/infra/stack/config"
	"weir/provision/kafka/access"
	"weir/provision/problem"
)

// confinement is the section of the manual that explains prefixes.
const confinement = "docs/team-files.md#confine-a-file"

// prefixes holds the names that a confined file may use.
type prefixes []string

// stem returns a prefix without its final separator. The user shop belongs to the prefix "shop.".
func stem(prefix string) string { return strings.TrimRight(prefix, "._-") }

// allow reports whether the prefixes cover a name, or all names that match a pattern with a trailing *.
func (p prefixes) allow(name string) bool {
	return slices.ContainsFunc(p, func(prefix string) bool { return strings.HasPrefix(name, prefix) || name == stem(prefix) })
}

// overlap returns two prefixes that allow a common name, or "". It skips the names of the prefixes that both lists have, because
// a team can have several files.
func (p prefixes) overlap(other prefixes) (ours, theirs string) {
	shared := slices.DeleteFunc(slices.Clone(p), func(prefix string) bool { return !slices.Contains(other, prefix) })
	covers := func(outer, inner string) bool {
		return strings.HasPrefix(inner, outer) && !shared.allow(outer+"*") || prefixes{outer}.allow(stem(inner)) && !shared.allow(stem(inner))
	}
	for _, a := range p {
		for _, b := range other {
			if covers(a, b) || covers(b, a) {
				return a, b
			}
		}
	}
	return "", ""
}

var prefixPattern = regexp.MustCompile(`^[A-Za-z0-9][^\s*]*$`)

// readItem returns the path and the prefixes of an item under include, or the reason why it is invalid.
func (m *merger) readItem(item *yaml.Node) (name string, p prefixes, err error) {
	if item.Kind != yaml.MappingNode {
		name, err = CleanName(item.Value)
		return name, nil, err
	}
	file, list := child(item, "file"), child(item, "prefixes")
	if len(item.Content) != 4 || file == nil || !isString(file) || list == nil || list.Kind != yaml.SequenceNode || len(list.Content) == 0 {
		return "", nil, fmt.Errorf("expected a file name, or a file with at least one prefix, such as {file: teams/shop.yaml, prefixes: [shop.]} (%s)", confinement)
	}
	for _, prefix := range list.Content {
		if err := checkPrefix(prefix); err != nil {
			return "", nil, err
		}
		p = append(p, prefix.Value)
	}
	for _, other := range m.files {
		if ours, theirs := p.overlap(other.Prefixes); ours != "" {
			return "", nil, fmt.Errorf("the prefix %s overlaps the prefix %s of %s, so one file could use the other's names", ours, theirs, other.Name)
		}
	}
	name, err = CleanName(file.Value)
	return name, p, err
}

func checkPrefix(n *yaml.Node) error {
	if !isString(n) || !prefixPattern.MatchString(n.Value) {
		return fmt.Errorf("invalid prefix %q; must be a string that starts with a letter or digit, and has no * or space", n.Value)
	}
	for _, reserved := range []string{"weir-", "connect-"} {
		if strings.HasPrefix(reserved, n.Value) || strings.HasPrefix(n.Value, reserved) {
			return fmt.Errorf("the prefix %s overlaps %s, which the topics or groups of weir and Connect use", n.Value, reserved)
		}
	}
	return nil
}

// CheckConfined returns a problem for each name in a valid config that is outside the prefixes of the file that uses it.
func CheckConfined(c config.Config) problem.List {
	k := checker{files: c.Included}
	for i, t := range c.Topics {
		k.names(fmt.Sprintf("topics[%d].name", i), t.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Users)) {
		k.user(name, c.Users[name])
	}
	for i, one := range c.ConnectorSet().Connectors {
		at := fmt.Sprintf("connect.connectors[%d].", i)
		resources, hidden := one.Resources()
		for _, r := range resources {
			k.names(at+r.Path, r.Name)
		}
		for _, p := range hidden {
			k.reject(at+p.Path, p.Message)
		}
	}
	return k.problems
}

// checker collects the problems in confined files, and ignores the entries of all others.
type checker struct {
	files    []config.IncludedFile
	problems problem.List
}

func (k *checker) prefixesAt(path string) prefixes {
	if file, _ := config.Origin(k.files, path); file != nil {
		return file.Prefixes
	}
	return nil
}

func (k *checker) names(path string, names ...string) {
	p := k.prefixesAt(path)
	for _, name := range names {
		if len(p) > 0 && !p.allow(name) {
			k.problems.Add(path, "%q is outside this file's prefixes, %q (%s)", name, []string(p), confinement)
		}
	}
}

func (k *checker) reject(path, reason string) {
	if len(k.prefixesAt(path)) > 0 {
		k.problems.Add(path, "is not allowed in a confined file, because %s (%s)", reason, confinement)
	}
}

func (k *checker) user(name string, u config.User) {
	at := config.JoinPath("users", name)
	k.names(at, name)
	if u.Subject != "" { // the ACLs and quotas belong to the subject, not to the name
		k.names(at+".subject", u.Subject)
	}
	k.names(at+".read", u.Read...)
	k.names(at+".write", u.Write...)
	k.names(at+".groups", u.Groups...)
	for _, id := range u.Streams { // the prefix shop. allows the name shop, but not the topics shop-*
		k.names(at+".streams", id, access.StreamsPrefix(id)+"*")
	}
	for i, acl := range u.ACLs {
		if len(acl.Allow) == 0 { // a denial restricts only this user
			continue
		}
		rule := fmt.Sprintf("%s.acls[%d]", at, i)
		k.names(rule+".topics", acl.Topics...)
		k.names(rule+".groups", acl.Groups...)
		k.names(rule+".transactionalIds", acl.TransactionalIDs...)
		if acl.Cluster {
			k.reject(rule+".cluster", "a permission on the cluster affects all teams")
		}
	}
}
