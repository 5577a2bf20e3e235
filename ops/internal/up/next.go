package up

import (
	"context"
	"fmt"
	"strings"

	"weir/infra/stack/component/users"
	"weir/infra/stack/config"
	"weir/ops/internal/components"
	"weir/ops/internal/components/descriptor"
	"weir/ops/internal/draft"
	"weir/ops/internal/drive"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
)

// printNext prints the addresses of a running cluster and useful commands to run next.
func (a commands) printNext(ctx context.Context, s *drive.Stack, c inventory.Cluster) {
	out, option := &strings.Builder{}, a.StackOption()
	defer func() { fmt.Fprint(a.Console.Out, a.ExpandCommands("\n"+out.String())) }()
	brokers, withPassword, published := c.Bootstrap(), c.BootstrapPasswords(), c.PublishedListener()
	if published != nil {
		brokers, withPassword = c.BootstrapExternal(*published), c.BootstrapExternal(*published)
	}
	switch {
	case len(brokers) > 0 && c.Kafka.Closed():
		logins, err := s.Logins(ctx)
		files := clientFiles(c, option, logins)
		if err != nil {
			files = err.Error()
		}
		authentication := "authentication required"
		if c.Kafka.TLS.Open {
			authentication = "for clients with credentials"
		}
		fmt.Fprintf(out, "bootstrap servers   %s (%s)\n", strings.Join(withPassword, ","), authentication)
		fmt.Fprintf(out, "client config       %s\n", files)
		if c.Kafka.TLS.Open {
			fmt.Fprintf(out, "anonymous access    still enabled; move all clients to these addresses, then rerun `ops up%s`\n", option)
		}
	case len(brokers) > 0 && len(c.Kafka.Listeners) > 0:
		for _, l := range c.Kafka.Listeners {
			if l.Name != kafka.ControllerListener {
				fmt.Fprintf(out, "bootstrap servers   %s (%s, %s)\n", strings.Join(c.BootstrapAt(l.Port), ","), l.Name, l.Protocol)
			}
		}
	case len(brokers) > 0:
		fmt.Fprintf(out, "bootstrap servers   %s (plaintext, unauthenticated: anyone who can connect can read and write)\n", strings.Join(brokers, ","))
	}
	if brokers := c.BootstrapTLS(); len(brokers) > 0 && !c.Kafka.Closed() && !c.Published() {
		fmt.Fprintf(out, "bootstrap (TLS)     %s (CA certificate: `ops certificate%s > ca.pem`)\n", strings.Join(brokers, ","), option)
	}
	if c.Kafka != nil {
		for _, l := range c.Kafka.ExternalListeners {
			fmt.Fprintf(out, "external listener   %s (%s)\n", strings.Join(c.BootstrapExternal(l), ","), strings.Join(append([]string{l.Name, l.Protocol}, l.Authentication...), ", "))
		}
	}
	if c.Kafka != nil && c.Kafka.TLS != nil {
		if r := s.State().CARotation(c, option); r != nil {
			fmt.Fprintf(out, "CA rotation         %s\nnext                %s\n", r, r.Next)
		}
	}
	for _, j := range c.Jobs {
		if j.Kind == config.Popularity {
			fmt.Fprintf(out, "popular pages       %s\n", pageOf(c, j, option))
		}
	}
	deployed := descriptor.Deployed{
		Cluster: c, StackOption: option, Failing: status.Failing,
		Open: func(ctx context.Context) (*opsconn.Session, error) { return opsconn.Open(ctx, c, a.Connection()) },
	}
	for _, one := range components.All() {
		if one.Next != nil && one.Declared(c) {
			label, text := one.Next(ctx, deployed)
			fmt.Fprintf(out, "%-19s %s\n", label, text)
		}
	}
	fmt.Fprintf(out, "status              `ops status%s`\n", option)
	fmt.Fprintf(out, "health check        `ops verify%s`\n", option)
	if _, ok := draft.Builtin(s.Name); ok && s.Project.Checkout() {
		fmt.Fprintf(out, "tear down           make down%s\n", strings.ReplaceAll(option, " --stack ", " STACK="))
		return
	}
	fmt.Fprintf(out, "tear down           `ops down%s`\n", option)
}

// clientFiles returns the command that writes the client configuration for a secured cluster. logins holds the
// users whose passwords are known.
func clientFiles(c inventory.Cluster, option string, logins map[string]users.Login) string {
	var names, unknown []string
	for _, u := range c.Users {
		if _, known := logins[u.Name]; known || u.Authentication != "" {
			names = append(names, u.Name)
		} else if u.Password {
			unknown = append(unknown, u.Name)
		}
	}
	switch {
	case len(names) == 1:
		return "`ops user credentials" + option + " " + names[0] + "`"
	case len(names) > 1:
		return "`ops user credentials" + option + " USER` (users: " + strings.Join(names[:min(len(names), 5)], ", ") + ")"
	case len(unknown) > 0: // two passwords already exist; otherwise ops up would have created one
		return "user " + unknown[0] + " has two passwords, but neither is in the stack's state; " + access.RevokeUnusedHint(unknown[0])
	}
	return "add a user first with `ops user add" + option + " NAME --write TOPIC`"
}

// pageOf returns the URL of a calculator's web page, or the command that opens it.
func pageOf(c inventory.Cluster, j inventory.Job, option string) string {
	if j.Page != nil && j.Page.Access == config.Public && !c.Published() {
		return "http://" + j.Page.Address + "/"
	}
	return "`ops open" + option + " --job " + j.Name + "`"
}
