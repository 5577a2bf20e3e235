package users

import (
	"encoding/json"
	"net/url"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/declare"
	"weir/infra/weir"
	"weir/provision/inventory"
	"weir/provision/kafka/access"
)

// Output is the name of the secret stack output that holds the users' passwords, as a JSON map of [Login].
const Output = "users"

// Login holds a user's current password.
type Login struct {
	Mechanism string `json:"mechanism"`
	Password  string `json:"password"`
	// Since is the time at which the password was created, in RFC 3339 format.
	Since string `json:"since"`
}

// declareUsers declares the users of a secured cluster. Jobs depend on them, so that they start only after their ACLs
// exist.
func (comp Component) declareUsers(d *declare.Declaration) error {
	logins := pulumi.Map{}
	for _, u := range comp.grants(d.Config) {
		args := &weir.UserArgs{
			Brokers: d.BrokerRefs(), KafkaVersion: pulumi.String(d.Config.Kafka.Version), Name: pulumi.String(u.KafkaName()), Rights: aclInputs(u.ACLs),
			Passwordless: declare.OptionalBool(u.Authentication == access.MTLS),
		}
		if u.Password {
			args.PasswordPort, args.Authority = pulumi.IntPtr(d.Config.Kafka.Security.Port), d.Brokers.Trust
			args.Password = declare.Secret(d.Config.Passwords[u.Name].Reveal())
		}
		args.Quotas = quotas(effectiveQuotas(d.Config, u.Name))
		user, err := weir.NewUser(d.Context, d.Name(resourceName(u)), args, d.OptionsIn(d.Brokers)...)
		if err != nil {
			return err
		}
		d.Entities, d.OutputDependencies, d.Names[user] = append(d.Entities, user), append(d.OutputDependencies, user.URN()), u.Name
		if u.Password {
			logins[u.Name] = user.Login
		}
	}
	if len(logins) > 0 {
		d.Outputs[Output] = pulumi.ToSecret(logins.ToMapOutput().ApplyT(func(known map[string]any) (string, error) {
			text, err := json.Marshal(loginsOf(known))
			return string(text), err
		}))
	}
	return nil
}

// resourceName names the resource after the principal, so that a user whose principal changes leaves no ACLs or passwords
// behind. The name has no colon, which separates the parts of a URN.
func resourceName(u inventory.User) string {
	if u.Authentication == access.OAuth {
		return "oauth=" + url.QueryEscape(u.Subject)
	}
	return u.Name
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
		r := weir.RightArgs{Resource: pulumi.String(a.Resource), Name: pulumi.String(a.Name), Prefix: declare.OptionalBool(a.Prefix), Operation: pulumi.String(a.Operation), Deny: declare.OptionalBool(a.Deny)}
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
