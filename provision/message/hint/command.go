package hint

import "strings"

// commandStart opens a command in a message. The next backtick on the same line closes it.
const commandStart = "`ops "

// Command is the command line of an ops command in a message, without the program name.
type Command string

// topicsComment starts a shell comment at the end of a command.
const topicsComment = " # for "

// ForTopics marks an ops up whose flag confirms a step for all topics, and records the topics that need it. The Pulumi CLI
// requires their names.
func ForTopics(c Command, topics []string) string {
	return commandStart + string(c) + topicsComment + strings.Join(topics, ",") + "`"
}

// Topics returns the topics of [ForTopics], separated by commas, or "".
func (c Command) Topics() string {
	_, topics, _ := strings.Cut(string(c), topicsComment)
	if !strings.HasPrefix(string(c), "up ") { // another command can have that text in an argument
		return ""
	}
	return topics
}

// DirectRepair marks an ops repair that no update can replace, such as the rebuild of a damaged replica. Such steps need only the
// inventory, so they work for every Pulumi program. For some programs, an unmarked ops repair is printed as pulumi up.
const DirectRepair = commandStart + directRepair + "`"

const directRepair = "repair # direct"

// IsDirectRepair reports whether the command is [DirectRepair].
func (c Command) IsDirectRepair() bool { return c == directRepair }

// Words splits the command at every space, without the comments of [ForTopics] and [DirectRepair]. It returns at least one word.
func (c Command) Words() []string {
	if c.IsDirectRepair() {
		return []string{"repair"}
	}
	return strings.Split(strings.TrimSuffix(string(c), topicsComment+c.Topics()), " ")
}

// Instruction returns a next step as a sentence. A step that begins with a marked command gets the verb "run".
func Instruction(step string) string {
	if strings.HasPrefix(step, "`") {
		return "run " + step
	}
	return step
}

// Target is the cluster that the commands in a message should act on.
type Target struct {
	Stack string
	// Resource is the name of its Cluster resource, and Cluster is its own name. Either can be empty.
	Resource, Cluster string
}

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
