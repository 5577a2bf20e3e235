package drive

import (
	"context"
	"fmt"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource/config"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/provision/workstation/secretref"
)

// references returns the secret references in the stack file by key. The parser of the stack file reports invalid ones.
func (s *Stack) references() map[string]secretref.Reference {
	file, err := s.load()
	if err != nil {
		return nil
	}
	all := map[string]secretref.Reference{}
	for name, value := range file.Config {
		key, own := strings.CutPrefix(name.String(), namespace+":")
		if !own || value.Secure() {
			continue
		}
		text, _ := value.Value(config.NopDecrypter) // an unencrypted value is always readable
		if ref, _ := secretref.FromConfig(text); ref != (secretref.Reference{}) {
			all[key] = ref
		}
	}
	return all
}

// Resolve reads the secrets with the given keys from their sources, if they are references.
func (s *Stack) Resolve(ctx context.Context, keys []string) error {
	if len(keys) == 0 {
		return nil
	}
	references := s.references()
	for _, key := range keys {
		if ref, ok := references[key]; ok {
			if _, err := s.Resolver.Resolve(ctx, s.Project.Root, key, ref); err != nil {
				return err
			}
		}
	}
	return nil
}

// Resolved returns the values of the referenced secrets by key. A value is "" until this process has resolved it.
func (s *Stack) Resolved() map[string]string {
	values := map[string]string{}
	for key, ref := range s.references() {
		values[key] = s.Resolver.Cached(ref)
	}
	return values
}

// ReferenceError indicates that a secret cannot be stored in the stack file, because it is a reference.
type ReferenceError struct{ Key string }

func (e *ReferenceError) Error() string {
	return fmt.Sprintf("secret %s is a reference, so its value is not stored in the stack file", e.Key)
}

// resolvingProgram returns the stack's program, which then reuses the values that this process has resolved.
func (s *Stack) resolvingProgram() pulumi.RunFunc {
	if s.program == nil {
		return nil
	}
	return func(ctx *pulumi.Context) error { return s.program(ctx.WithValue(secretref.ContextKey{}, s.Resolver)) }
}

// masked returns an event without the values of references. The engine masks only the secrets that it decrypted.
func (s *Stack) masked(e Event) Event {
	if e.DiagnosticEvent != nil {
		diagnostic := *e.DiagnosticEvent
		diagnostic.Message = s.Resolver.Masked(diagnostic.Message)
		e.DiagnosticEvent = &diagnostic
	}
	return e
}
