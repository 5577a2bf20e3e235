package loglevel

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"weir/provision/machine/properties"
)

// log4j and log4j2 send all logs to the journal, which rotates them. Kafka's stock configuration also writes log
// files that are never cleaned up. The argument is the level of the root logger.
const (
	log4j = `# Written by weir; changes by hand are undone.
log4j.rootLogger=%s, stdout
log4j.appender.stdout=org.apache.log4j.ConsoleAppender
log4j.appender.stdout.layout=org.apache.log4j.PatternLayout
log4j.appender.stdout.layout.ConversionPattern=[%%d] %%p %%m (%%c)%%n
`
	log4j2 = `# Written by weir; changes by hand are undone.
status=error
appender.stdout.type=Console
appender.stdout.name=STDOUT
appender.stdout.layout.type=PatternLayout
appender.stdout.layout.pattern=[%%d] %%p %%m (%%c)%%n
rootLogger.level=%s
rootLogger.appenderRef.stdout.ref=STDOUT
`
)

// The keys that set log levels in the two formats. A trailing dot marks a prefix.
const (
	log4jRootKey     = "log4j.rootLogger"
	log4jLoggerKeys  = "log4j.logger."
	log4j2RootKey    = "rootLogger.level"
	log4j2LoggerKeys = "logger."
)

// namedLogger is a logger that the logging file configures. id identifies it in a Log4j 2
// file.
type namedLogger struct{ id, name string }

// Format is the format of a node's logging file.
type Format int

// Kafka uses Log4j 2 since version 4.0.
const (
	Log4j1 Format = iota
	Log4j2
)

// FileName returns the name of the logging file.
func (f Format) FileName() string { return [...]string{"log4j.properties", "log4j2.properties"}[f] }

// LevelKeys returns the keys and key prefixes that set log levels.
func (f Format) LevelKeys() []string {
	return [...][]string{{log4jRootKey, log4jLoggerKeys}, {log4j2RootKey, log4j2LoggerKeys}}[f]
}

// quietLoggers returns the loggers that are at WARN by default, as in Kafka's stock configuration.
func (f Format) quietLoggers() []namedLogger {
	all := []namedLogger{{"requests", "kafka.request.logger"}, {"channel", "kafka.network.RequestChannel$"}}
	if f == Log4j2 {
		return all
	}
	return append(all, namedLogger{name: "org.apache.zookeeper"})
}

// Levels returns the levels that a node starts with: weir's defaults, overridden by the declared levels.
func (f Format) Levels(declared map[string]string) Levels {
	all := Levels{Root: "INFO"}
	for _, l := range f.quietLoggers() {
		all[l.name] = "WARN"
	}
	for logger, level := range declared {
		all[logger] = strings.ToUpper(level)
	}
	return all
}

// Render returns the content of the logging file.
func (f Format) Render(declared map[string]string) string {
	header, line := log4j, log4jLoggerKeys+"%[2]s=%[3]s\n"
	if f == Log4j2 {
		header, line = log4j2, log4j2LoggerKeys+"%[1]s.name=%[2]s\n"+log4j2LoggerKeys+"%[1]s.level=%[3]s\n"
	}
	loggers := f.quietLoggers()
	for _, name := range slices.Sorted(maps.Keys(declared)) {
		if name != Root && !slices.ContainsFunc(loggers, func(l namedLogger) bool { return l.name == name }) {
			loggers = append(loggers, namedLogger{fmt.Sprintf("logger%d", len(loggers)+1), name})
		}
	}
	levels := f.Levels(declared)
	text := fmt.Sprintf(header, levels[Root])
	for _, l := range loggers {
		text += fmt.Sprintf(line, l.id, l.name, levels[l.name])
	}
	return text
}

// Read is the inverse of [Format.Render]: it returns the levels in a logging file that are not weir's defaults.
func (f Format) Read(text string) (declared map[string]string) {
	lines, _ := properties.Parse(text) // an unparsable file is treated as empty
	found := map[string]string{Root: lines[log4jRootKey] + lines[log4j2RootKey]}
	for key, value := range lines {
		if logger, ok := strings.CutPrefix(key, log4jLoggerKeys); ok {
			found[logger] = value
		} else if strings.HasPrefix(key, log4j2LoggerKeys) && path.Ext(key) == ".name" {
			found[value] = lines[strings.TrimSuffix(key, "name")+"level"]
		}
	}
	defaults := f.Levels(nil)
	for logger, value := range found {
		value, _, _ = strings.Cut(value, ",") // Log4j 1 lists the appenders after the level
		if level, err := Parse(value); err == nil && level != defaults[logger] && CheckName(logger) == nil {
			if declared == nil {
				declared = map[string]string{}
			}
			declared[logger] = level
		}
	}
	return declared
}
