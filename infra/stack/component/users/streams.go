package users

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/kafka/access"
	"weir/provision/message/phrase"
	"weir/provision/problem"
)

// application is an entry of a user's streams list.
type application struct{ id, user, path string }

func applications(c config.Config) (all []application) {
	for _, name := range slices.Sorted(maps.Keys(c.Users)) {
		for i, id := range c.Users[name].Streams {
			all = append(all, application{id, name, fmt.Sprintf("%s.streams[%d]", config.JoinPath("users", name), i)})
		}
	}
	return all
}

// ApplicationIDs returns the IDs of the declared Kafka Streams applications.
func ApplicationIDs(c config.Config) (ids []string) {
	for _, a := range applications(c) {
		ids = append(ids, a.id)
	}
	return ids
}

// validateApplications rejects an application whose state another user could read and delete. Several users can
// declare the same application, for example while it changes its authentication method.
func validateApplications(c *validate.Checker) {
	all := applications(*c.Config)
	for _, inner := range all {
		for _, outer := range all {
			if strings.HasPrefix(inner.id, access.StreamsPrefix(outer.id)) && !slices.Contains(c.Config.Users[outer.user].Streams, inner.id) {
				c.Add(inner.path, "user %s%s could read and delete the internal topics of %s, because its application %s gets all topics that start with %s; "+
					"choose another application.id, or list %[3]s for that user too", outer.user, c.InFile(outer.path), inner.id, outer.id, access.StreamsPrefix(outer.id))
			}
		}
	}
}

// coveredTopicWarnings warns about declared topics that an application can delete only because of their names.
func coveredTopicWarnings(c config.Config) (warnings problem.List) {
	for _, a := range applications(c) {
		var covered []string
		for _, t := range c.Topics {
			if strings.HasPrefix(t.Name, access.StreamsPrefix(a.id)) && !access.IsStreamsTopic(t.Name) {
				covered = append(covered, t.Name)
			}
		}
		if len(covered) > 0 {
			warnings.Add(a.path, "also lets the user read, write and delete %s, like every topic that starts with %s", phrase.List(covered), access.StreamsPrefix(a.id))
		}
	}
	return warnings
}

// withApplications is like withACLs, but declares complete sets of Streams ACLs under streams. It omits an
// application that overlaps one in all, because validation could reject it.
func withApplications(acls []access.ACL, all []string) config.User {
	ids := slices.DeleteFunc(access.Applications(acls), func(id string) bool {
		return slices.ContainsFunc(all, func(other string) bool { return access.ApplicationsOverlap(id, other) })
	})
	implied := access.Permissions{Streams: ids}.ACLs()
	u := withACLs(slices.DeleteFunc(slices.Clone(acls), func(a access.ACL) bool { return slices.Contains(implied, a) }))
	if len(ids) > 0 {
		u.Streams = ids
	}
	return u
}
