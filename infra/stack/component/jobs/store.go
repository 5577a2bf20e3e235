package jobs

import (
	"fmt"
	"net/url"

	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/provision/problem"
)

const (
	// storeFlag holds the URL of a calculator's database.
	storeFlag = "store"
	// secretPrefix and a job's name form the key of the database's password.
	secretPrefix = "job."
)

func usesDatabase(j config.Job) bool {
	return (j.Kind == config.Popularity || j.Kind == config.OnSpark && j.Jar == "") && j.Args[storeFlag] != ""
}

// Secrets implements [component.SecretHolder]. A password is optional, because a database may not require one.
func (Component) Secrets() component.Secrets {
	return component.Secrets{
		Prefix: secretPrefix, Section: "jobs", Optional: true,
		Values: func(c *config.Config) *map[string]config.Secret { return &c.JobSecrets },
		Names: func(c config.Config) (names []string) {
			for _, j := range c.Jobs {
				if usesDatabase(j) {
					names = append(names, j.Name)
				}
			}
			return names
		},
	}
}

// areInstances reports whether two calculators share their state, and therefore divide the partitions between them.
func areInstances(a, b config.Job) bool {
	distinct := a.Args["instance"] == "" || a.Args["instance"] != b.Args["instance"]
	return a.Kind == config.Popularity && b.Kind == a.Kind && usesDatabase(a) && a.Args[storeFlag] == b.Args[storeFlag] && distinct
}

// exposedPasswords reports the database URLs that contain a password.
func exposedPasswords(c config.Config) (problems problem.List) {
	for i, j := range c.Jobs {
		u, err := url.Parse(j.Args[storeFlag])
		if err != nil || !usesDatabase(j) {
			continue
		}
		if _, set := u.User.Password(); set || u.Query().Has("password") {
			problems.Add(fmt.Sprintf("jobs[%d].args.store", i),
				"contains a password, which the run log and every user of the machine can read; remove it, and run `ops secret set %s%s`", secretPrefix, j.Name)
		}
	}
	return problems
}
