package lifecycle

import (
	"context"
	"errors"
	"strconv"
	"strings"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/recorder"
	"weir/provision/machine/systemd"
	"weir/provision/problem"
)

// Check decodes the inputs and computes the "machines" input, the desired state of each machine, so that the
// engine can diff and display it. If any input is still unknown, the previous value is kept, because an empty
// input would be displayed as the removal of every file.
func (l Resource[A, C, S]) Check(ctx context.Context, req infer.CheckRequest) (infer.CheckResponse[A], error) {
	inputs := preserveHeapSpelling(StringifyConfig(ctx, req.NewInputs), req.OldInputs)
	unknown := property.New(inputs).HasComputed()
	for _, key := range append([]string{MachinesKey, RetiredKey}, l.Certified...) {
		inputs = inputs.Delete(key)
		if old, ok := req.OldInputs.GetOk(key); ok && unknown {
			inputs = inputs.Set(key, old)
		}
	}
	a, failures, err := infer.DefaultCheck[A](ctx, inputs)
	if err != nil || len(failures) > 0 || unknown {
		return infer.CheckResponse[A]{Inputs: a, Failures: failures}, err
	}
	// The desired state includes the release digest. Report errors that do not depend on it before computing
	// it.
	preliminary, err := C(&a).DesiredState()
	if err != nil {
		return infer.CheckResponse[A]{Inputs: a, Failures: CheckFailures(ProblemsOf(err))}, nil
	}
	was, known := DecodePrevious[A](req.OldInputs)
	if known {
		problems := C(&a).NodeIDs().retireSince(C(&was).NodeIDs())
		if len(problems) == 0 {
			problems = checkImmutable(preliminary, C(&was))
		}
		if len(problems) > 0 {
			return infer.CheckResponse[A]{Inputs: a, Failures: CheckFailures(problems)}, nil
		}
	}
	if l.Certify != nil {
		if err := l.Certify(ctx, &a, &was); err != nil {
			return infer.CheckResponse[A]{Inputs: a}, err
		}
	}
	if s := C(&a).Software(); s != nil {
		if err := l.Env().lock(ctx, s); err != nil {
			return infer.CheckResponse[A]{Inputs: a, Failures: []p.CheckFailure{{Property: s.Property, Reason: err.Error()}}}, nil
		}
	}
	ts, err := C(&a).DesiredState()
	if err != nil {
		return infer.CheckResponse[A]{Inputs: a, Failures: CheckFailures(ProblemsOf(err))}, nil
	}
	shown := make(map[string]Shown, len(ts))
	for name, t := range ts {
		desired, last := showState(t.State), (*C(&was).shown())[name]
		// Nothing is known to differ on this unreachable machine, so avoid a diff. Containers are excluded,
		// because the same run starts or recreates them.
		if last.Unreachable != nil && !t.Host.Container && last.equal(desired) {
			desired.Unreachable = last.Unreachable
		}
		shown[name] = desired
	}
	*C(&a).shown() = shown
	return infer.CheckResponse[A]{Inputs: a}, nil
}

// DecodePrevious decodes the previous inputs. known is false if they are empty or invalid. DefaultCheck gets a
// fresh context: with Check's context, infer would take the secret markers from these inputs instead of the new
// ones.
func DecodePrevious[A any](inputs property.Map) (was A, known bool) {
	was, failures, err := infer.DefaultCheck[A](context.Background(), inputs)
	if inputs.Len() == 0 || err != nil || len(failures) > 0 {
		var zero A
		return zero, false
	}
	return was, true
}

// ProblemsOf returns the problems in a [problem.Error], or wraps any other error as a single problem.
func ProblemsOf(err error) problem.List {
	if stateErr, ok := errors.AsType[*problem.Error](err); ok {
		return stateErr.Problems
	}
	return problem.List{{Message: err.Error()}}
}

// CheckFailures converts problems to failures of the inputs that they concern.
func CheckFailures(problems problem.List) []p.CheckFailure {
	failures := make([]p.CheckFailure, len(problems))
	for i, pr := range problems {
		failures[i] = p.CheckFailure{Property: propertyOf(pr.Path), Reason: pr.Message}
	}
	return failures
}

// propertyOf maps a path in the spec to the input property it was derived from.
func propertyOf(path string) string {
	switch path {
	case "version":
		return "release.version"
	case "listeners[0].port":
		return "port"
	}
	return strings.TrimPrefix(path, "layout.")
}

// preserveHeapSpelling keeps the previous spelling of any heap size whose value is unchanged. Going from 1024m
// to 1g would otherwise change the systemd units and restart every server.
func preserveHeapSpelling(now, previous property.Map) property.Map {
	for _, key := range []string{"heap", "controllerHeap"} {
		is, was := now.Get(key), previous.Get(key)
		if !is.IsString() || !was.IsString() {
			continue
		}
		if size := systemd.HeapBytes(is.AsString()); size > 0 && size == systemd.HeapBytes(was.AsString()) {
			now = now.Set(key, was)
		}
	}
	return now
}

// StringifyConfig converts the numbers and booleans in the config input to strings. Pulumi YAML programs, like
// stack files, may use those types for settings.
func StringifyConfig(ctx context.Context, inputs property.Map) property.Map {
	const key = "config"
	given, ok := inputs.GetOk(key)
	if !ok || !given.IsMap() {
		return inputs
	}
	settings := given.AsMap()
	for name, v := range settings.AllStable {
		switch {
		case v.IsNumber():
			if warning := problem.Rounded(v.AsNumber()); warning != "" {
				recorder.Warn(ctx, name+" "+warning)
			}
			settings = settings.Set(name, property.WithGoValue(v, strconv.FormatFloat(v.AsNumber(), 'f', -1, 64)))
		case v.IsBool():
			settings = settings.Set(name, property.WithGoValue(v, strconv.FormatBool(v.AsBool())))
		}
	}
	return inputs.Set(key, property.WithGoValue(given, settings))
}
