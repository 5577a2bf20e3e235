package declare

import (
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/carry"
	"weir/infra/weir"
	"weir/provision/remote"
)

// Connection returns the connection input for a machine, with its keys and passwords marked secret.
func (d *Declaration) Connection(machine string) weir.ConnectionArgs {
	m, _ := d.Cluster.Machine(machine) // validation has checked that the machine exists
	return connection(m.Host)
}

func connection(h remote.Host) weir.ConnectionArgs {
	c := weir.ConnectionArgs{
		PrivateKey: Secret(h.PrivateKey), Passphrase: Secret(h.Passphrase), Password: Secret(h.Password), SudoPassword: Secret(h.SudoPassword),
	}
	carry.Copy(&c, h)
	if h.Jump != nil {
		c.Jump = connection(*h.Jump)
	}
	return c
}

// Replaces returns the name of the machine that the named machine replaces, or "".
func (d *Declaration) Replaces(name string) string {
	for _, m := range d.Config.Machines {
		if m.Name == name {
			return m.Replaces
		}
	}
	return ""
}

// OptionalString returns the input for an optional string. Like the functions below, it returns nil for the zero value, so
// that a diff only shows values that the user has set.
func OptionalString(s string) pulumi.StringPtrInput {
	if s == "" {
		return nil
	}
	return pulumi.StringPtr(s)
}

// OptionalStrings returns the input for an optional list of strings.
func OptionalStrings(all []string) pulumi.StringArrayInput {
	if len(all) == 0 {
		return nil
	}
	return pulumi.ToStringArray(all)
}

// Secret returns the input for an optional secret.
func Secret(s string) pulumi.StringPtrInput {
	if s == "" {
		return nil
	}
	return pulumi.ToSecret(pulumi.StringPtr(s)).(pulumi.StringPtrOutput)
}

// OptionalBool returns the input for an optional boolean.
func OptionalBool(b bool) pulumi.BoolPtrInput {
	if !b {
		return nil
	}
	return pulumi.BoolPtr(b)
}
