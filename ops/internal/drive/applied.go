package drive

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource/config"
	"github.com/pulumi/pulumi/sdk/v3/go/common/workspace"

	stackapplied "weir/infra/stack/applied"
	stackconfig "weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/infra/stack/stackfile"
	"weir/ops/internal/drive/revert"
	"weir/ops/internal/drive/statestore"
	"weir/provision/message/hint"
)

// ErrNotRecorded indicates that neither the state nor the history has the configuration of the last successful update.
var ErrNotRecorded = errors.New("the applied configuration is unknown")

// Applied returns the configuration of the last successful update. For a stack that an earlier version of weir updated, it
// comes from the history.
func (s *Stack) Applied(ctx context.Context) (r stackapplied.Record, err error) {
	var outputs map[string]json.RawMessage
	switch component := s.Component(); {
	case component != nil && component.Outputs[stackapplied.Output] == nil:
		return r, fmt.Errorf("%w, because an earlier version of weir has updated cluster %s", ErrNotRecorded, component.Name())
	case component != nil:
		outputs, err = s.outputsOf(ctx, component)
	case !s.HasRecord():
		return s.appliedInHistory(ctx)
	default:
		outputs, err = s.outputs(ctx)
	}
	if err == nil {
		err = decode(stackapplied.Output, outputs[stackapplied.Output], &r)
	}
	if err == nil && r.Version > stackapplied.Version {
		err = hint.Wrap(fmt.Errorf("a later version of weir has updated stack %s", s.Name), "upgrade weir on this host")
	}
	return r, err
}

// HasRecord reports whether the state has the applied configuration.
func (s *Stack) HasRecord() bool { return s.State().Output(stackapplied.Output) != nil }

func (s *Stack) appliedInHistory(ctx context.Context) (stackapplied.Record, error) {
	updates, err := s.history(ctx, maxAppliedHistory)
	if err != nil {
		return stackapplied.Record{}, err
	}
	i := slices.IndexFunc(updates, statestore.Change.Succeeded)
	if i < 0 {
		return stackapplied.Record{}, fmt.Errorf("%w, because the history of stack %s has no successful update", ErrNotRecorded, s.Name)
	}
	return s.recordOf(ctx, updates[i])
}

// maxAppliedHistory is the number of entries that are searched for a successful update. Scheduled refreshes also add entries.
const maxAppliedHistory = 10_000

// recordOf converts an entry of the history. The secrets that a cloud backend omits come from the stack file; the provider
// notices if they have changed.
func (s *Stack) recordOf(ctx context.Context, update statestore.Change) (r stackapplied.Record, err error) {
	commit := update.Environment.Head
	if update.Environment.Dirty == "true" {
		commit = ""
	}
	text, err := revert.WithIncluded(ctx, s.Project.Root, commit, update.Config)
	if err != nil {
		return r, fmt.Errorf("%w, because pulumi up did not record the included files, and no commit in this clone is known to have them", ErrNotRecorded)
	}
	if err := json.Unmarshal(text, &r.Config); err != nil {
		return r, fmt.Errorf("read the history of stack %s: %w", s.Name, err)
	}
	if len(update.Hidden) > 0 {
		file, err := s.load()
		if err != nil {
			return r, fmt.Errorf("%w, because the history omits the secrets, and the stack file cannot be read: %v", ErrNotRecorded, err)
		}
		for key, value := range file.Config {
			if slices.Contains(update.Hidden, key.String()) {
				r.Config[key.String()], _ = json.Marshal(value) // it was parsed
			}
		}
	}
	return r, nil
}

// load parses the stack file as Pulumi does.
func (s *Stack) load() (*workspace.ProjectStack, error) {
	return workspace.LoadProjectStack(nil, &workspace.Project{Name: namespace}, s.Project.StackFile(s.Name))
}

// Declared returns the record that an update with the stack file would store. c is the parsed file.
func (s *Stack) Declared(ctx context.Context, c stackconfig.Config) (stackapplied.Record, error) {
	file, err := s.load()
	var secrets map[string]string
	if err == nil && file.Config.HasSecureValue() {
		secrets, err = s.Secrets(ctx)
	}
	if err != nil {
		return stackapplied.Record{}, err
	}
	return parse.Record(c, func(key string) (string, bool) {
		if value, encrypted := secrets[key]; encrypted {
			return value, true
		}
		value, _ := file.Config[config.MustMakeKey(namespace, key)].Value(config.NopDecrypter) // an unencrypted value is always readable
		return value, false
	})
}

// UnappliedEdits returns the sorted keys, such as topics[orders].partitions, in which the stack file and its included files
// differ from the last successful update. c is the parsed stack file. The error can wrap ErrNotRecorded.
func (s *Stack) UnappliedEdits(ctx context.Context, c stackconfig.Config) ([]string, error) {
	declared, err := s.Declared(ctx, c)
	digest := string(s.State().Output(stackapplied.DigestOutput))
	if err != nil || (len(declared.Secrets) == 0 && digest == `"`+declared.Digest()+`"`) {
		return nil, err
	}
	applied, err := s.Applied(ctx)
	if err == nil && !s.HasRecord() {
		err = s.withCiphertexts(&declared)
	}
	if err != nil {
		return nil, err
	}
	keys, err := revert.ChangedKeys(applied.ConfigJSON(), declared.ConfigJSON())
	for key, was := range applied.Secrets {
		if now, set := declared.Secrets[key]; set && now != was {
			keys = append(keys, namespace+":"+key)
		}
	}
	slices.Sort(keys)
	return keys, err
}

// clusterKey is the key of the cluster in a stack's configuration.
const clusterKey = namespace + ":cluster"

// withCiphertexts gives a record all other keys of the stack file as they are written, which is how the history has them.
func (s *Stack) withCiphertexts(r *stackapplied.Record) error {
	file, err := s.load()
	if err != nil {
		return err
	}
	for key, value := range file.Config {
		if key.String() != clusterKey {
			r.Config[key.String()], _ = json.Marshal(value) // it was parsed
		}
	}
	return nil
}

// LastFile rebuilds a lost stack file, without comments, from the last successful update. If there is none, or its included
// files are unknown, it uses the history as it is, and applied reports whether that update succeeded. The file is nil if no
// update has run.
func (s *Stack) LastFile(ctx context.Context) (file []byte, applied bool, err error) {
	if len(s.State().Resources) == 0 {
		return nil, false, nil
	}
	updates, err := s.history(ctx, maxAppliedHistory)
	if err != nil || len(updates) == 0 && !s.HasRecord() {
		return nil, false, err
	}
	var last statestore.Change
	var config map[string]json.RawMessage
	if len(updates) > 0 {
		last = updates[max(0, slices.IndexFunc(updates, statestore.Change.Succeeded))]
		_ = json.Unmarshal(last.Config, &config) // the record does not depend on it, and FileOf rejects an empty configuration
	}
	r := stackapplied.Record{Config: config}
	if s.HasRecord() {
		if err = s.PrepareKeys(); err == nil {
			r, err = s.Applied(ctx)
		}
		if err != nil {
			return nil, false, err
		}
		// Only the history has the keys that weir's program does not read.
		maps.DeleteFunc(config, func(key string, _ json.RawMessage) bool { return r.Config[key] != nil })
		maps.Copy(r.Config, config)
	} else if len(last.Hidden) > 0 {
		return nil, false, hint.Wrap(fmt.Errorf("the history of stack %s omits the secrets %s", s.Name, strings.Join(last.Hidden, ", ")),
			"run eval \"$(`ops stack env --stack %s`)\", then pulumi config refresh --stack %[1]s, and check the result with `ops preview`", s.Name)
	}
	file, err = s.FileOf(ctx, r)
	return file, s.HasRecord() || last.Succeeded(), err
}

// FileOf returns a stack file with a record's configuration. Its secrets are encrypted with the key of the state.
func (s *Stack) FileOf(ctx context.Context, r stackapplied.Record) ([]byte, error) {
	r.Config = maps.Clone(r.Config)
	for key := range r.Secrets {
		delete(r.Config, namespace+":"+key)
	}
	text, err := stackfile.FileOf(r.ConfigJSON(), s.stateSalt())
	if err != nil {
		return nil, err
	}
	if kms := s.State().Secrets.State; kms.EncryptedKey != "" {
		text = fmt.Appendf(nil, "secretsprovider: %q\nencryptedkey: %q\n%s", kms.URL, kms.EncryptedKey, text)
	}
	for _, key := range slices.Sorted(maps.Keys(r.Secrets)) {
		saved, err := s.copyWithSecret(ctx, text, s.stateSalt(), key, r.Secrets[key])
		if err != nil {
			return nil, fmt.Errorf("encrypt secret %s: %s", key, cause(err.Error()))
		}
		text = stackfile.WithSecret(text, saved, key)
	}
	return stackfile.ClusterLast(text), nil
}
