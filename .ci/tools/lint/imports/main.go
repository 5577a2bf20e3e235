// Arrows runs depguard with the rules from .depguard.yaml in the working directory. depguard matches absolute
// paths, and the checkout may itself be under a directory named ops or jobs, so a leading "**/" in a pattern is
// replaced with the working directory.
package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/OpenPeeDeeP/depguard/v2"
	"go.yaml.in/yaml/v3"
	"golang.org/x/tools/go/analysis/singlechecker"
)

func main() {
	rules, err := read()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	analyzer, err := depguard.NewAnalyzer(rules)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	singlechecker.Main(analyzer)
}

func read() (*depguard.LinterSettings, error) {
	here, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(".depguard.yaml")
	if err != nil {
		return nil, err
	}
	rules := depguard.LinterSettings{}
	if err := yaml.Unmarshal(text, &rules); err != nil {
		return nil, err
	}
	for _, list := range rules {
		for i, pattern := range list.Files {
			if not, rest, found := strings.Cut(pattern, "**/"); found && strings.Trim(not, "!") == "" {
				list.Files[i] = not + quote(filepath.ToSlash(here)) + "/" + rest
			}
		}
	}
	return &rules, nil
}

// quote escapes the glob metacharacters in path.
func quote(path string) string {
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`, "]", `\]`, "{", `\{`, "}", `\}`).Replace(path)
}
