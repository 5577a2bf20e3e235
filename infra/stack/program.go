// Package stack is the Pulumi program that declares the cluster of a stack file. Only [Declare] and its result's
// Bootstrap are part of weir's public API.
//
// The packages below this one implement the stack file. Package config has its types, parse validates it and fills in
// its defaults, catalog lists the components that derive everything else from it, and recovery reconstructs a lost one.
package stack

import (
	"slices"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/program"
	"weir/infra/weir"
)

// Resources holds the resources declared by a stack file, for use in a program's other resources and outputs.
type Resources struct {
	// Kafka is the brokers' resource, or nil if the stack file has no kafka section.
	Kafka *weir.Kafka
	// Topics and Users are keyed by name.
	Topics map[string]*weir.Topic
	Users  map[string]*weir.User
	// Brokers is the value for the Brokers input of a [weir.Topic] or [weir.User].
	Brokers weir.BrokerRefArray
	// Bootstrap lists the brokers' client addresses as host:port. In a secured cluster, they point to the
	// listener for password authentication. It resolves once the brokers are up to date.
	Bootstrap pulumi.StringArrayOutput
	// Authority is the PEM-encoded CA certificate that clients use to verify the brokers, or nil if TLS is
	// disabled.
	Authority pulumi.StringPtrOutput
	// Passwords maps usernames to their passwords, as secret outputs. Users without a password are omitted.
	Passwords map[string]pulumi.StringOutput
}

// Program declares the resources of the selected stack. It validates the entire config first, and declares
// nothing if there is an error.
func Program(ctx *pulumi.Context) error {
	_, err := Declare(ctx)
	return err
}

// Declare is like [Program], but also returns the declared resources.
func Declare(ctx *pulumi.Context) (*Resources, error) {
	declared, err := program.Run(ctx, ctx.RootDirectory(), "", nil, true)
	return (*Resources)(declared), err
}

// ProgramIn is like Program for the project in root. An inline program running in another process has no other
// way to find its project directory.
func ProgramIn(root string) pulumi.RunFunc { return ProgramWithout(root, nil) }

// ProgramWithout is like ProgramIn, but excludes the given machines. See Without in config.Source.
func ProgramWithout(root string, machines []string) pulumi.RunFunc {
	return ProgramWithState(root, "", machines)
}

// ProgramWithState is like ProgramWithout, but reads the stack's state, or a copy of it, from the file named by
// state.
func ProgramWithState(root, state string, machines []string) pulumi.RunFunc {
	return func(ctx *pulumi.Context) error {
		_, err := program.Run(ctx, root, state, machines, false)
		return err
	}
}

// entryFile is the path of this file in the module. Stored stack traces refer to it, so it must keep its name,
// and every entry point of the program must be defined in it.
const entryFile = "/infra/stack/program.go"

// Declared reports whether a resource was declared by Program, based on the stack trace stored for it in the
// Pulumi state. The trace lists source positions such as project:///infra/stack/program.go#126, innermost call
// first. Resources that a program declares in addition to Program come from other files; nothing in a
// resource's name or inputs distinguishes the two.
func Declared(trace []string) bool {
	return slices.ContainsFunc(trace, func(at string) bool {
		module, _, found := strings.Cut(at, entryFile+"#")
		// States of release 5c144a6c have the components under infra/internal.
		return found && (strings.HasPrefix(trace[0], module+"/infra/stack/") ||
			strings.HasPrefix(trace[0], module+"/infra/internal/"))
	})
}
