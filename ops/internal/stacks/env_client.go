package stacks

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/stacks/client"
	"weir/provision/hint"
	"weir/provision/inventory"
	"weir/provision/kafka/access"
)

// writeClient writes the client configuration files for a user into dir.
func (a commands) writeClient(ctx context.Context, name, dir string) error {
	s, err := a.projectStack()
	if err != nil {
		return err
	}
	cluster, err := s.Cluster(ctx)
	if err != nil {
		return err
	}
	at := slices.IndexFunc(cluster.Users, func(u inventory.User) bool { return u.Name == name && u.Password })
	if cluster.Kafka != nil && len(cluster.Kafka.Listeners) > 0 {
		return exit.Usage(app.ErrUnmanagedPasswords)
	}
	if at < 0 {
		if config, err := a.ReadConfig(s.Project); err == nil {
			if _, declared := config.Users[name]; declared {
				return exit.Usage(hint.Wrap(fmt.Errorf("user %s is declared but has not been created yet", name), "run `ops up`"))
			}
		}
		return exit.Usage(hint.Wrap(fmt.Errorf("user %s does not exist or has no password", name),
			"declare the user with `ops user add %s`, then run `ops up`", name))
	}
	logins, err := s.Logins(ctx)
	if err != nil {
		return err
	}
	l, known := logins[name]
	if !known || cluster.Kafka.TLS.Authority == "" {
		return hint.Wrap(fmt.Errorf("the password of user %s is not in the stack's state", name),
			"run `ops up` to create one; if the user already has two passwords, %s", access.RevokeUnusedHint(name))
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	c := client.Client{
		User: name, Password: l.Password, Mechanism: l.Mechanism,
		Bootstrap: cluster.BootstrapPasswords(), Authority: cluster.Kafka.TLS.Authority, Dir: dir,
	}
	config, configErr := a.ReadConfig(s.Project)
	var topics []string
	for _, t := range config.Topics {
		topics = append(topics, t.Name)
	}
	c.Topic, c.Writes = example(cluster.Users[at].ACLs, topics)
	c.Group = allowedName(cluster.Users[at].ACLs, access.Group, access.Read, nil)
	files, err := c.Write()
	if err != nil {
		return err
	}
	a.Console.Note(fmt.Sprintf("wrote %[2]s to %[1]s; keep the directory private, because it contains the password of user %[3]s", app.Relative(dir), strings.Join(files, ", "), name))
	if configErr == nil && c.Topic != "" && !slices.Contains(topics, c.Topic) {
		a.Console.Note(fmt.Sprintf("the example uses topic %s, which is not declared in the stack file; clients will block until it exists, so create it with `ops topic create %[1]s`", c.Topic))
	}
	return nil
}

// example returns a topic that the user may access, preferably a declared one, and whether the user may write
// to it.
func example(acls []access.ACL, declared []string) (topic string, writes bool) {
	if topic = allowedName(acls, access.Topic, access.Write, declared); topic != "" {
		return topic, true
	}
	return allowedName(acls, access.Topic, access.Read, declared), false
}

// allowedName returns a resource name on which the ACLs allow operation, or "" if there is no such name. For a
// wildcard or prefix ACL, it prefers one of the known names.
func allowedName(acls []access.ACL, resource, operation string, known []string) string {
	for _, a := range acls {
		if a.Deny || a.Resource != resource || a.Operation != operation && a.Operation != "All" {
			continue
		}
		if a.Name != "*" && !a.Prefix {
			return a.Name
		}
		prefix := strings.TrimSuffix(a.Name, "*")
		if i := slices.IndexFunc(known, func(name string) bool { return strings.HasPrefix(name, prefix) }); i >= 0 {
			return known[i]
		}
		return prefix + "example"
	}
	return ""
}
