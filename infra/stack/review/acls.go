package review

import (
	"slices"
	"strings"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
)

// compareACLs returns the ACLs that each user gains or loses, including the users of jobs and Connect workers.
func compareACLs(before, after config.Config) (all []Difference) {
	old, current := acls(before), acls(after)
	for _, user := range unionOfKeys(old, current) {
		for _, acl := range unionOfKeys(old[user], current[user]) {
			d := Difference{Key: "ACLs of " + user, Effect: config.Live, Access: true}
			switch {
			case !old[user][acl]:
				d.Action, d.To = added, acl
			case !current[user][acl]:
				d.Action, d.From = removed, acl
			default:
				continue
			}
			all = append(all, d)
		}
	}
	return all
}

// acls returns the set of each user's ACLs, as text.
func acls(c config.Config) map[string]map[string]bool {
	all := map[string]map[string]bool{}
	for _, u := range catalog.Inventory(c, c.Root).Users {
		all[u.Name] = map[string]bool{}
		for _, acl := range u.ACLs {
			all[u.Name][acl.String()] = true
		}
	}
	return all
}

// comparePrefixes returns a difference for each included file whose prefixes change, and for a new file without prefixes
// next to confined ones, because their entries could move there.
func comparePrefixes(before, after config.Config) (all []Difference) {
	old, current := prefixes(before), prefixes(after)
	confined := slices.ContainsFunc(before.Included, func(f config.IncludedFile) bool { return len(f.Prefixes) > 0 })
	for _, file := range unionOfKeys(old, current) {
		if _, existed := old[file]; old[file] != current[file] || confined && !existed {
			all = append(all, Difference{Key: "include[" + file + "].prefixes", Action: changed, From: old[file], To: current[file], Effect: config.Live, Access: true,
				Note: "the prefixes limit the names that the file can use; without any, it can use all names"})
		}
	}
	return all
}

func prefixes(c config.Config) map[string]string {
	all := map[string]string{}
	for _, file := range c.Included {
		all[file.Name] = strings.Join(slices.Sorted(slices.Values(file.Prefixes)), ", ")
	}
	return all
}
