package stacks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/infra/stack/config"
	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/stacks/client"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/message/hint"
)

// CredentialsCommand returns the command ops user credentials.
func CredentialsCommand(a *app.App) *cobra.Command {
	var f clientFlags
	c := &cobra.Command{
		Use:   "credentials NAME",
		Short: "Write a user's credentials and client configuration to a directory",
		Long: `Write the files that a client needs to authenticate to a secured cluster as the user: settings and
examples for Java, Go and librdkafka, and the CA certificate. The directory is readable only by you.
The credentials depend on the user's authentication method:

  scram  The settings include the password.
  mtls   Every run issues a new certificate, and writes it with its key as PEM and PKCS #12. With
         --csr, the key is the user's own. The certificate always has the user's subject and is
         valid only for clients, whatever the request asks for.
  oauth  The settings request tokens with the client credentials grant. They include the secret in
         WEIR_OAUTH_CLIENT_SECRET, or a placeholder.`,
		Example: `  ops user credentials shop
  ops user credentials partner --listener EXTERNAL --csr partner.csr`,
		Args: app.ExactlyOne,
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.checkDays(); err != nil {
				return err
			}
			f.user = args[0]
			return commands{a}.writeClient(c.Context(), f)
		},
	}
	f.add(c)
	return c
}

// clientFlags holds the flags of ops user credentials.
type clientFlags struct {
	user, dir, listener, csr, clientID string
	days                               int
	// changed reports whether a flag was given.
	changed func(name string) bool
}

func (f *clientFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.dir, "dir", "", "output `directory` (default client-NAME)")
	c.Flags().StringVar(&f.listener, "listener", "", "connect through the external listener with this `name` instead of the built-in one")
	c.Flags().StringVar(&f.csr, "csr", "", "for mTLS, sign the certificate signing request in this `file` instead of generating a key; - is standard input")
	c.Flags().IntVar(&f.days, "days", defaultDays, "for mTLS, the validity period of the certificate in `days`")
	c.Flags().StringVar(&f.clientID, "client-id", "", "for OAuth, the client `id` at the identity provider (default the user's subject)")
	f.changed = c.Flags().Changed
}

func (f clientFlags) checkDays() error {
	if f.days < 1 || f.days > maxDays {
		return exit.Usage(fmt.Errorf("invalid --days %d: must be between 1 and %d", f.days, maxDays))
	}
	return nil
}

// checkFor returns an error if a flag does not apply to the user's authentication method.
func (f clientFlags) checkFor(method string) error {
	for _, flag := range []struct{ name, method string }{{"csr", access.MTLS}, {"days", access.MTLS}, {"client-id", access.OAuth}} {
		if f.changed(flag.name) && flag.method != method {
			return exit.Usage(hint.Wrap(fmt.Errorf("--%s applies only to %s, but user %s authenticates with %s", flag.name, flag.method, f.user, method),
				"omit the flag, or set authentication: %s for the user in the stack file and run `ops up`", flag.method))
		}
	}
	return nil
}

// writeClient writes the client configuration files for a user.
func (a commands) writeClient(ctx context.Context, f clientFlags) error {
	s, err := a.projectStack()
	if err != nil {
		return err
	}
	cluster, err := s.Cluster(ctx)
	if err != nil {
		return err
	}
	config, configErr := a.ReadConfig(s.Project) // only certificates require the stack file
	user, err := clientUser(cluster, config, f.user)
	if err != nil {
		return exit.Usage(err)
	}
	if err := f.checkFor(user.Method()); err != nil {
		return err
	}
	c := client.Client{User: user.Name, Authority: s.Project.State(s.Name).ClientBundle(cluster)}
	if c.Bootstrap, err = cluster.ClientBootstrap(f.listener, user.Method()); err != nil {
		return exit.Usage(err)
	}
	if c.Dir, err = filepath.Abs(cmp.Or(f.dir, "client-"+user.Name)); err != nil {
		return err
	}
	var topics []string
	for _, t := range config.Topics {
		topics = append(topics, t.Name)
	}
	if configErr != nil {
		for _, t := range cluster.Topics {
			topics = append(topics, t.Name)
		}
	}
	c.Topic, c.Writes, c.Reads = example(user.ACLs, topics)
	if groups := allowedNames(user.ACLs, access.Group, access.Read, nil); len(groups) > 0 {
		c.Group = groups[0]
	}
	roots, rootNotes, err := a.listenerRoots(ctx, cluster.Kafka, f.listener, user.Method())
	if err != nil {
		return err
	}
	var notes []string
	switch user.Method() {
	case access.MTLS:
		notes, err = a.addCertificate(ctx, &c, f)
		if config.Users[user.Name].Unmonitored {
			notes = append(notes, "no alert reports the expiry of this certificate until you remove unmonitored from user "+user.Name+" and run `ops up`")
		}
	case access.OAuth:
		notes, err = addOAuth(&c, cluster.Kafka.OAuth, user, f)
	default:
		err = addPassword(ctx, &c, s)
	}
	if err != nil {
		return err
	}
	c.Authority, notes = roots+c.Authority, append(notes, rootNotes...)
	files, err := c.Write()
	if err != nil {
		return err
	}
	a.Console.Note(fmt.Sprintf("wrote %[2]s to %[1]s; keep the directory private, because it contains the credentials of user %[3]s", app.Relative(c.Dir), strings.Join(files, ", "), user.Name))
	if c.Topic != "" && !slices.ContainsFunc(cluster.Topics, func(t inventory.Topic) bool { return t.Name == c.Topic }) {
		notes = append(notes, topicNotes(c.Topic, slices.Contains(topics, c.Topic), a.describeTopic(ctx, c.Topic))...)
	}
	for _, note := range notes {
		a.Console.Note(note)
	}
	return nil
}

// describeTopic returns nil if the topic exists, and [kafka.ErrNoTopic] if it does not.
func (a commands) describeTopic(ctx context.Context, topic string) error {
	return a.WithSession(ctx, app.GuardTimeout, func(ctx context.Context, s *opsconn.Session) error {
		admin, err := s.Admin(ctx)
		if err != nil {
			return err
		}
		defer admin.Close()
		_, err = admin.Describe(ctx, topic)
		return err
	})
}

// topicNotes returns the notes about the examples' topic, given the result of describeTopic.
func topicNotes(topic string, declared bool, err error) []string {
	switch {
	case err == nil:
		return nil
	case !errors.Is(err, kafka.ErrNoTopic):
		return []string{fmt.Sprintf("could not check whether the examples' topic %s exists; check it with `ops topic describe %[1]s`", topic)}
	case declared:
		return []string{fmt.Sprintf("the examples use topic %s, which is declared but has not been created yet; run `ops up`", topic)}
	}
	return []string{fmt.Sprintf("the examples use topic %s, which does not exist; declare it under topics in the stack file and run `ops up`, or run `ops topic create %[1]s`", topic)}
}

// clientUser returns a user of the running cluster. A SCRAM user that the stack file already declares for mTLS counts as an
// mTLS user, so that its clients can switch before ops up revokes the password.
func clientUser(cluster inventory.Cluster, config config.Config, name string) (inventory.User, error) {
	at := slices.IndexFunc(cluster.Users, func(u inventory.User) bool { return u.Name == name && u.Method() != "" })
	declared, isDeclared := config.Users[name]
	switch {
	case cluster.Kafka != nil && len(cluster.Kafka.Listeners) > 0:
		return inventory.User{}, app.ErrUnmanagedPasswords
	case at < 0 && isDeclared:
		return inventory.User{}, hint.Wrap(fmt.Errorf("user %s is declared but has not been created yet", name), "run `ops up`")
	case at < 0:
		return inventory.User{}, hint.Wrap(fmt.Errorf("user %s does not exist or belongs to a job", name),
			"declare it under users in your program, or in a stack file with `ops user add NAME`, then run `ops up`")
	}
	user := cluster.Users[at]
	if user.Password && declared.Authentication == access.MTLS {
		user.Password, user.Authentication = false, access.MTLS
	}
	if method := cmp.Or(declared.Authentication, access.SCRAM); isDeclared && method != user.Method() {
		return user, hint.Wrap(fmt.Errorf("user %s is declared for %s, but still authenticates with %s", name, method, user.Method()), "run `ops up`")
	}
	return user, nil
}

// addPassword adds the user's current SCRAM password from the stack's state.
func addPassword(ctx context.Context, c *client.Client, s *drive.Stack) error {
	logins, err := s.Logins(ctx)
	if err != nil {
		return err
	}
	l, known := logins[c.User]
	if !known || c.Authority == "" {
		return hint.Wrap(fmt.Errorf("the password of user %s is not in the stack's state", c.User),
			"run `ops up` to create one; if the user already has two passwords, %s", access.RevokeUnusedHint(c.User))
	}
	c.Password, c.Mechanism = l.Password, l.Mechanism
	return nil
}

const (
	// clientSecretVariable names the environment variable with an OAuth client's secret, which weir does not store.
	clientSecretVariable = "WEIR_OAUTH_CLIENT_SECRET"
	secretPlaceholder    = "CLIENT_SECRET"
)

// addOAuth adds the settings for the client credentials grant, and returns notes for the user.
func addOAuth(c *client.Client, provider *inventory.OAuth, user inventory.User, f clientFlags) (notes []string, err error) {
	if provider == nil || provider.TokenURL == "" {
		return nil, exit.Usage(hint.Wrap(errors.New("the token endpoint of the identity provider is unknown"),
			"set kafka.security.oauth.tokenUrl in the stack file and run `ops up`"))
	}
	secret := strings.TrimSpace(os.Getenv(clientSecretVariable))
	c.OAuth, c.User, c.Password = provider, cmp.Or(f.clientID, user.Subject), cmp.Or(secret, secretPlaceholder)
	if access.ValidatePassword(c.User+c.Password) != nil { // RFC 6749, appendix A
		return nil, exit.Usage(fmt.Errorf("the client id (--client-id) and %s must contain only printable ASCII characters", clientSecretVariable))
	}
	if secret == "" {
		notes = append(notes, fmt.Sprintf("replace %s in client.properties and librdkafka.conf with the secret of client %s, or set %s and run this command again",
			secretPlaceholder, c.User, clientSecretVariable))
	}
	return notes, nil
}

// example returns the topic of the examples, and whether they write and read it. It prefers a topic for which the user has
// both permissions, so that the examples can read their record back. Without any, they read a topic that the user must name.
func example(acls []access.ACL, declared []string) (topic string, writes, reads bool) {
	writable, readable := allowedNames(acls, access.Topic, access.Write, declared), allowedNames(acls, access.Topic, access.Read, declared)
	for _, name := range slices.Concat(writable, readable) {
		if allows(acls, access.Topic, access.Write, name) && allows(acls, access.Topic, access.Read, name) {
			return name, true, true
		}
	}
	switch {
	case len(writable) > 0:
		return writable[0], true, false
	case len(readable) > 0:
		return readable[0], false, true
	}
	return "", false, true
}

// allowedNames returns resource names on which the ACLs allow operation. For a wildcard or prefix ACL, it returns the known
// names that match, or an invented name if none does.
func allowedNames(acls []access.ACL, resource, operation string, known []string) (names []string) {
	for _, a := range acls {
		if a.Deny || !covers(a, resource, operation) {
			continue
		}
		prefix, pattern := strings.CutSuffix(a.Pattern(), "*")
		matching := slices.DeleteFunc(slices.Clone(known), func(name string) bool { return !strings.HasPrefix(name, prefix) })
		switch {
		case !pattern:
			names = append(names, a.Name)
		case len(matching) > 0:
			names = append(names, matching...)
		default:
			names = append(names, prefix+"example")
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return !allows(acls, resource, operation, name) })
}

// allows reports whether an ACL allows operation on the named resource, and no ACL denies it from every host.
func allows(acls []access.ACL, resource, operation, name string) (allowed bool) {
	for _, a := range acls {
		prefix, pattern := strings.CutSuffix(a.Pattern(), "*")
		if !covers(a, resource, operation) || name != a.Name && !(pattern && strings.HasPrefix(name, prefix)) {
			continue
		}
		if a.Deny && a.Host == access.Anywhere {
			return false
		}
		allowed = allowed || !a.Deny
	}
	return allowed
}

// covers reports whether an ACL applies to operation on the resource type.
func covers(a access.ACL, resource, operation string) bool {
	return a.Resource == resource && (a.Operation == operation || a.Operation == "All")
}
