package stack

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/weir"
	"weir/provision/inventory"
	"weir/provision/job"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/problem"
)

// users validates the users. The rules for names and permissions are in package access.
func (c *checker) users() {
	if len(c.config.Users) > 0 && !c.config.secured() {
		c.add("users", "requires a secured cluster, but this cluster does not enforce ACLs; %s", c.enableAuthHint())
		return
	}
	for _, name := range slices.Sorted(maps.Keys(c.config.Users)) {
		path, u := join("users", name), c.config.Users[name]
		if err := access.ValidateName(name); err != nil {
			c.add(path, "%v", err)
		}
		networks := kafka.Assume(c.config.Kafka.Version).Features.Has(kafka.HostNetworks)
		for _, p := range access.Validate(u.accessRights(), u.Quotas, networks) {
			c.add(path+"."+p.Path, "%s", p.Message)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.config.Passwords)) {
		if _, declared := c.config.Users[name]; !declared {
			advice := "declare the user, or remove weir:" + keyPassword + name + " from the stack file"
			if near := problem.Nearest(name, slices.Collect(maps.Keys(c.config.Users))); near != "" {
				advice = "did you mean " + near + "?"
			}
			c.add("users", "user %s is not declared, but the secret %s%s is set; %s", name, keyPassword, name, advice)
		}
	}
}

// enableAuthHint returns advice on how to enable authorization for this cluster.
func (c *checker) enableAuthHint() string {
	switch {
	case c.config.ZooKeeper != nil:
		return "remove users until the cluster has been migrated from ZooKeeper to KRaft (docs/upgrades.md) and secured"
	case c.config.Kafka != nil && len(c.config.Kafka.Listeners) > 0:
		return "set authorizer.class.name in kafka.config"
	}
	return "add kafka.tls: {} and kafka.security: {}"
}

// secured reports whether the brokers enforce ACLs.
func (c Config) secured() bool { return c.Kafka != nil && (c.Kafka.Security != nil || c.authorizes()) }

// authorizes reports whether a cluster with custom listeners enforces ACLs. weir does not manage passwords in
// such a cluster.
func (c Config) authorizes() bool {
	return c.Kafka != nil && len(c.Kafka.Listeners) > 0 && c.Kafka.Config["authorizer.class.name"] != ""
}

func (u User) accessRights() access.Rights {
	r := access.Rights{Write: u.Write, Read: u.Read, Groups: u.Groups}
	for _, a := range u.ACLs {
		r.Rules = append(r.Rules, access.Rules(a))
	}
	return r
}

// topicTypoWarnings warns about permissions on undeclared topics whose names are close to a declared one.
func (c Config) topicTypoWarnings() (warnings problem.List) {
	var topics []string
	declared := map[string]bool{}
	for _, t := range c.Topics {
		topics, declared[t.Name] = append(topics, t.Name), true
	}
	for _, name := range slices.Sorted(maps.Keys(c.Users)) {
		for key, list := range map[string][]string{"read": c.Users[name].Read, "write": c.Users[name].Write} {
			for i, topic := range list {
				if declared[topic] || strings.HasSuffix(topic, "*") {
					continue
				}
				if near := problem.Nearest(topic, topics); near != "" {
					warnings.Add(fmt.Sprintf("%s.%s[%d]", join("users", name), key, i), "topic %q is not listed under topics; did you mean %s?", topic, near)
				}
			}
		}
	}
	return warnings
}

// UsersOutput is the name of the secret stack output that holds the users' passwords, as a JSON map of [Login].
const UsersOutput = "users"

// Login holds a user's current password.
type Login struct {
	Mechanism string `json:"mechanism"`
	Password  string `json:"password"`
	// Since is the time at which the password was created, in RFC 3339 format.
	Since string `json:"since"`
}

// grants returns the principals of a secured cluster with their ACLs: the declared users and the jobs' users.
func (c Config) grants() (all []inventory.User) {
	if !c.secured() {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(c.Users)) {
		all = append(all, inventory.User{Name: name, Password: !c.authorizes(), ACLs: c.Users[name].accessRights().ACLs()})
	}
	if c.authorizes() { // jobs authenticate with the brokers' credentials
		return all
	}
	for i, j := range c.Jobs {
		all = append(all, inventory.User{Name: job.User(j.Name), ACLs: c.jobRights(i).ACLs()})
	}
	if c.Monitoring != nil {
		all = append(all, inventory.User{Name: job.User(exporterJob), ACLs: exporterRights().ACLs()})
	}
	return all
}

// users declares the users of a secured cluster. Jobs depend on them, so that they start only after their ACLs
// exist.
func (d *declaration) users() error {
	logins := pulumi.Map{}
	for _, u := range d.cfg.grants() {
		args := &weir.UserArgs{
			Brokers: d.brokerRefs(), KafkaVersion: pulumi.String(d.cfg.Kafka.Version), Name: pulumi.String(u.Name), Rights: aclInputs(u.ACLs),
		}
		if u.Password {
			args.PasswordPort, args.Authority = pulumi.IntPtr(d.cfg.Kafka.Security.Port), d.brokers.Trust
			args.Password = secret(d.cfg.Passwords[u.Name].Reveal())
		}
		args.Quotas = quotas(d.cfg.Users[u.Name].Quotas)
		user, err := weir.NewUser(d.ctx, u.Name, args, pulumi.DependsOn([]pulumi.Resource{d.brokers}), pulumi.DeletedWith(d.brokers))
		if err != nil {
			return err
		}
		d.declared, d.all, d.names[user] = append(d.declared, user), append(d.all, user.URN()), u.Name
		if u.Password {
			logins[u.Name] = user.Login
		}
	}
	if len(logins) > 0 {
		d.ctx.Export(UsersOutput, pulumi.ToSecret(logins.ToMapOutput().ApplyT(func(known map[string]any) (string, error) {
			text, err := json.Marshal(loginsOf(known))
			return string(text), err
		})))
	}
	return nil
}

func loginsOf(known map[string]any) map[string]Login {
	all := map[string]Login{}
	for name, of := range known {
		if l, _ := of.(*weir.UserLogin); l != nil {
			all[name] = Login(*l)
		}
	}
	return all
}

func aclInputs(acls []access.ACL) weir.RightArray {
	var all weir.RightArray
	for _, a := range acls {
		r := weir.RightArgs{Resource: pulumi.String(a.Resource), Name: pulumi.String(a.Name), Prefix: flag(a.Prefix), Operation: pulumi.String(a.Operation), Deny: flag(a.Deny)}
		if a.Host != access.Anywhere {
			r.Host = pulumi.StringPtr(a.Host)
		}
		all = append(all, r)
	}
	return all
}

func quotas(limits map[string]float64) pulumi.Float64MapInput {
	if len(limits) == 0 {
		return nil
	}
	return pulumi.ToFloat64Map(limits)
}
