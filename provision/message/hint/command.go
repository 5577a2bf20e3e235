package hint

import "strings"

// commandStart opens a command in a message. The next backtick on the same line closes it.
const commandStart = "`ops "

// Command is the command line of an ops command in a message, without the program name.
type Command string

// Render replaces each command in text with the result of format. It keeps the backticks around a command, unless
// the command ends its line, where the user can copy it without them.
func Render(text string, format func(Command) string) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		for {
			before, after, found := strings.Cut(line, commandStart)
			command, rest, closed := strings.Cut(after, "`")
			if !found || !closed {
				break
			}
			quote := "`"
			if strings.TrimSpace(rest) == "" || strings.HasSuffix(before, "$(") { // the shell would run a quoted one
				quote = ""
			}
			out.WriteString(before + quote + format(Command(command)) + quote)
			line = rest
		}
		out.WriteString(line)
	}
	return out.String()
}
