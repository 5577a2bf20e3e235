// Package tea is a stub for the Bubble Tea terminal library, substituted by a replace directive in go.mod. The
// Pulumi SDK imports the library for interactive prompts, which ops does not use. The real library queries the
// terminal's color at startup, which would swallow the user's type-ahead and block for five seconds if the
// terminal does not respond, as in a pipeline.
package tea

import "errors"

// Stubs of the Bubble Tea types that the Pulumi SDK refers to.
type (
	Msg   any
	Cmd   func() Msg
	Model interface {
		Init() Cmd
		Update(Msg) (Model, Cmd)
		View() string
	}
	KeyType int
	KeyMsg  struct {
		Type  KeyType
		Runes []rune
	}
	FocusMsg      struct{}
	BlurMsg       struct{}
	ProgramOption func()
	Program       struct{}
)

// Key types that the Pulumi SDK refers to.
const (
	KeyRunes KeyType = iota
	KeyEnter
	KeyCtrlC
	KeyEsc
)

func (k KeyMsg) String() string { return string(k.Runes) }

// Run always fails, because the stub cannot display prompts. The functions below are no-ops.
func (Program) Run() (Model, error) {
	return nil, errors.New("interactive Pulumi prompts are not supported in ops")
}
func NewProgram(Model, ...any) Program { return Program{} }
func WithInput(any) ProgramOption      { return nil }
func WithOutput(any) ProgramOption     { return nil }
func Batch(...Cmd) Cmd                 { return nil }
func Sequence(...Cmd) Cmd              { return nil }
func Println(...any) Cmd               { return nil }
func Quit() Msg                        { return nil }
