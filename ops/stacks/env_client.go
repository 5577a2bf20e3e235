package stacks

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"weir/ops/app"
	"weir/ops/exit"
	"weir/ops/stacks/client"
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
		return exit.Usage(app.ErrOwnPasswords)
	}
	if at < 0 {
		if config, err := a.ReadConfig(s.Project); err == nil {
			if _, declared := config.Users[name]; declared {
				return exit.Usage(fmt.Errorf("user %s is not made yet; run ops up", name))
			}
		}
		return exit.Usage(fmt.Errorf("the cluster has no user %s with a password; declare one, and run ops up: ops user add %[1]s", name))
	}
	logins, err := s.Logins(ctx)
	if err != nil {
		return err
	}
	l, known := logins[name]
	if !known || cluster.Kafka.TLS.Authority == "" {
		return fmt.Errorf("the password of %s is not known here: run ops up, which makes one; if two work already, %s", name, access.RevokeUnusedHint(name))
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
	a.Console.Note(fmt.Sprintf("%s has %s; it holds the password of %s: give it to nobody else", app.Relative(dir), strings.Join(files, ", "), name))
	if configErr == nil && c.Topic != "" && !slices.Contains(topics, c.Topic) {
		a.Console.Note(fmt.Sprintf("the example uses topic %s, which the stack file does not declare: clients wait for a topic that is missing; create it with ops topic create %[1]s", c.Topic))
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
