package program

import (
	"fmt"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/config"
	"weir/provision/workstation/secretref"
)

// Secrets provides a cluster's secrets by their keys, without the namespace.
type Secrets interface {
	// Has reports whether a secret is set. It does not resolve a reference.
	Has(key string) bool
	// Get returns the value of a secret, or "" if it is not set.
	Get(key string) (string, error)
}

// StackSecrets returns the secrets in the config of the stack, whose project is in root.
func StackSecrets(ctx *pulumi.Context, root string) Secrets {
	references, shared := ctx.Value(secretref.ContextKey{}).(*secretref.Resolver)
	if !shared {
		references = new(secretref.Resolver)
	}
	return stackSecrets{ctx, root, references}
}

type stackSecrets struct {
	ctx        *pulumi.Context
	root       string
	references *secretref.Resolver
}

func (s stackSecrets) Has(key string) bool {
	value, _ := s.ctx.GetConfig(config.Namespace + key)
	return value != ""
}

func (s stackSecrets) Get(key string) (string, error) {
	value, _ := s.ctx.GetConfig(config.Namespace + key)
	if s.ctx.IsConfigSecret(config.Namespace + key) { // a decrypted value is never a reference, whatever it looks like
		return value, nil
	}
	ref, err := secretref.FromConfig(value)
	if err != nil {
		return "", fmt.Errorf("%s%s: %w", config.Namespace, key, err)
	}
	if ref == (secretref.Reference{}) {
		return value, nil
	}
	return s.references.Resolve(s.ctx.Context(), s.root, key, ref)
}
