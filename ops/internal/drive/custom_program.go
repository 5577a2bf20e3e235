package drive

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/common/util/executable"

	"weir/infra/stack"
	"weir/infra/stack/applied"
	"weir/infra/stack/component/users"
	"weir/infra/stack/program"
	"weir/ops/internal/drive/state"
	"weir/ops/internal/drive/statestore"
	"weir/provision/message/phrase"
)

// CustomProgramError indicates that the stack has resources or outputs from a custom Pulumi program, which ops would
// remove.
type CustomProgramError struct {
	Stack string
	// Declared lists those resources and outputs, such as "User shop" and "output team".
	Declared []string
	// ownProject is true if weir did not write the project, whose Pulumi CLI therefore finds the state already.
	ownProject bool
}

func (e *CustomProgramError) Error() string {
	next := "manage this stack with pulumi preview, up and destroy"
	if !e.ownProject {
		next = "run eval \"$(`ops stack env --stack " + e.Stack + "`)\" and " + next
	}
	const format = "no changes were made: stack %s contains items from another Pulumi program that ops would remove (%s); %s"
	return fmt.Sprintf(format, e.Stack, phrase.JoinTruncated(e.Declared, maxListedOthers), next)
}

// maxListedOthers limits how many resources and outputs the error message lists.
const maxListedOthers = 5

// CheckCustomProgram returns an CustomProgramError if the stack's state has resources or outputs that were not declared by weir's
// program.
func (s *Stack) CheckCustomProgram() error {
	var others []string
	for _, r := range s.State().Resources {
		switch {
		case r.Type == state.StackType:
			if to := r.Outputs[statestore.MovedOutput]; to != nil {
				return fmt.Errorf("the state of stack %s was moved to %s; run git pull to update %s", s.Name, to, projectFile)
			}
			for _, name := range slices.Sorted(maps.Keys(r.Outputs)) {
				if !slices.Contains(ourOutputs(r), name) {
					others = append(others, "output "+name)
				}
			}
		case !strings.HasPrefix(r.Type, "pulumi:providers:") && !s.Project.ours(r):
			others = append(others, r.String())
		}
	}
	if others == nil {
		return nil
	}
	return &CustomProgramError{Stack: s.Name, Declared: others, ownProject: s.Project.HasOwnProgram()}
}

// ourOutputs returns the names that weir uses among the outputs of the stack resource.
func ourOutputs(r state.Resource) []string {
	var listed string
	_ = json.Unmarshal(r.Outputs[program.ListOutput], &listed) // absent from older states
	return append(strings.Split(listed, ","), program.Output, program.HiddenOutput, users.Output,
		applied.Output, applied.DigestOutput, program.ListOutput, state.RepairOutput)
}

// ours reports whether weir's program declared the resource. Go programs record a stack trace for each
// resource, unless the CLI is too old to store it. YAML programs never record one.
func (p Project) ours(r state.Resource) bool {
	if !strings.HasPrefix(r.Type, "weir:") || r.InComponent() {
		return false
	}
	if len(r.StackTrace) == 0 {
		return p.inGo()
	}
	var trace []string
	for _, frame := range r.StackTrace {
		trace = append(trace, frame.SourcePosition)
	}
	return stack.Declared(trace)
}

// MissingGo reports whether the Pulumi CLI cannot run the project's program, because Pulumi's language host does not find Go. That host
// needs it even for a prebuilt binary (GetRequiredPackages in pulumi-language-go 3.256.0).
func (p Project) MissingGo() bool {
	_, err := executable.FindExecutable("go")
	return err != nil && p.inGo()
}

// inGo reports whether the project uses the Go runtime, as weir's program does.
func (p Project) inGo() bool {
	runtime := p.settings().Runtime
	var options struct{ Name string }
	if runtime.Decode(&options) != nil {
		options.Name = runtime.Value
	}
	return options.Name == "go" || options.Name == ""
}
