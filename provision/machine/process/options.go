package process

import (
	"regexp"
	"slices"
	"strings"
)

// Properties returns the system properties that -D options set.
func (j Java) Properties() map[string]string {
	all := map[string]string{}
	for _, option := range j.Options {
		if property, is := strings.CutPrefix(option, "-D"); is {
			name, value, _ := strings.Cut(property, "=")
			all[name] = value
		}
	}
	return all
}

// withEnvironment adds the options in environment variables to those on the command line, in the
// order in which the JVM applies them. environ has the format of /proc/PID/environ.
func withEnvironment(options []string, environ string) []string {
	variables := map[string][]string{}
	for variable := range strings.SplitSeq(environ, "\x00") {
		name, value, _ := strings.Cut(variable, "=")
		variables[name] = splitOptions(value)
	}
	return slices.Concat(variables["JAVA_TOOL_OPTIONS"], variables["JDK_JAVA_OPTIONS"], options, variables["_JAVA_OPTIONS"])
}

var (
	optionPattern = regexp.MustCompile(`(?:"[^"]*"|'[^']*'|[^\s"'])+`)
	quotedPattern = regexp.MustCompile(`"([^"]*)"|'([^']*)'`)
)

// splitOptions splits a variable at white space outside of quotes, and removes the quotes.
func splitOptions(value string) []string {
	options := optionPattern.FindAllString(value, -1)
	for i, option := range options {
		options[i] = quotedPattern.ReplaceAllString(option, "$1$2")
	}
	return options
}
