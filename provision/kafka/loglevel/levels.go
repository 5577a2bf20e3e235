// Package loglevel reads and changes the log levels of running brokers and controllers (KIP-412).
//
// A node keeps such changes only in memory, and accepts them only for loggers that exist in its process.
//
// An update reverts temporary levels. Kafka reports only effective levels, so a temporary one cannot be told from a declared
// one that was removed, and a forgotten DEBUG can fill a disk. Having Log4j watch its file would change that file on every
// cluster, and Log4j 1 cannot be configured to do it.
//
// This package is not part of weir's public API.
package loglevel

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Root is Kafka's name for the root logger.
const Root = "root"

// Levels maps logger names to upper-case levels. A logger without an entry inherits the level of its nearest
// ancestor.
type Levels map[string]string

// Parse returns a level in upper case. It rejects OFF and ALL, which Kafka cannot set at runtime.
func Parse(level string) (string, error) {
	valid := []string{"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"}
	if upper := strings.ToUpper(level); slices.Contains(valid, upper) {
		return upper, nil
	}
	return "", fmt.Errorf("invalid log level %q: must be one of %s", level, strings.Join(valid, ", "))
}

// namePattern matches Java package and class names. They need no escaping in a properties file.
var namePattern = regexp.MustCompile(`^[A-Za-z_][\w$-]*(\.[\w$-]+)*$`)

// CheckName returns an error unless logger is [Root] or has the form of a Java package or class name.
func CheckName(logger string) error {
	switch {
	case logger != Root && (strings.EqualFold(logger, Root) || strings.EqualFold(logger, "rootLogger")):
		return fmt.Errorf("invalid logger %q: the root logger is named %s", logger, Root)
	case !namePattern.MatchString(logger):
		return fmt.Errorf("invalid logger %q: must be %s, or a Java package or class such as org.apache.kafka.raft", logger, Root)
	}
	return nil
}

// parent returns the name one level above a logger. The root logger is its own parent.
func parent(logger string) string {
	if i := strings.LastIndexByte(logger, '.'); i > 0 {
		return logger[:i]
	}
	return Root
}

// Within reports whether logger is ancestor or one of its descendants.
func Within(logger, ancestor string) bool {
	return ancestor == Root || strings.HasPrefix(logger+".", ancestor+".")
}

// source returns the logger whose entry determines the level of the given one.
func (l Levels) source(logger string) string {
	for logger != Root && l[logger] == "" {
		logger = parent(logger)
	}
	return logger
}

// Of returns a logger's own or inherited level.
func (l Levels) Of(logger string) string { return l[l.source(logger)] }

// Inherits reports whether a logger other than the root has the same level as its parent.
func (l Levels) Inherits(logger string) bool {
	return logger != Root && l.Of(logger) == l.Of(parent(logger))
}

// Topmost returns the sorted loggers that must be set to change the level of logger: the logger itself if it has
// an entry, and otherwise its nearest descendants that have one.
func (l Levels) Topmost(logger string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(l)), func(name string) bool {
		above := l.source(parent(name))
		return !Within(name, logger) || name != Root && l[above] != "" && Within(above, logger)
	})
}

// Affected is like [Levels.Topmost], but omits the descendants that have a more specific declared level. That
// level would also take precedence in the logging file.
func (l Levels) Affected(declared Levels, logger string) []string {
	return slices.DeleteFunc(l.Topmost(logger), func(name string) bool {
		source := declared.source(name)
		return source != logger && Within(source, logger)
	})
}

// Difference is a logger whose level on a running node is not the declared one.
type Difference struct{ Logger, Running, Declared string }

// Differences returns the loggers whose running level differs from the declared one, sorted by name. It omits
// loggers that only inherit a difference, and lists a declared package instead of all the classes in it.
func Differences(declared, running Levels) (all []Difference) {
	for _, logger := range differing(declared, running) {
		d := Difference{logger, running[logger], declared.Of(logger)}
		if source := declared.source(logger); running[source] == "" && running.Inherits(logger) {
			d.Logger = source
		}
		if !slices.Contains(all, d) {
			all = append(all, d)
		}
	}
	return all
}

// differing returns the sorted running loggers whose level is wrong, and would still be wrong if their ancestors
// were corrected.
func differing(declared, running Levels) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(running)), func(logger string) bool {
		return running[logger] == declared.Of(logger) || running.Inherits(logger) && canInherit(declared, running, logger)
	})
}

// canInherit reports whether a logger gets its declared level from its nearest running ancestor.
func canInherit(declared, running Levels, logger string) bool {
	return logger != Root && declared.source(logger) == declared.source(running.source(parent(logger)))
}
