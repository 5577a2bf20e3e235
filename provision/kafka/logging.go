package kafka

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"weir/provision/address"
	"weir/provision/kafka/loglevel"
	"weir/provision/machine"
	"weir/provision/problem"
	"weir/provision/properties"
)

// LiveLogLevels is the set of features needed to change the log levels of a running node (KIP-412).
const LiveLogLevels = AdminProtocol | IncrementalConfig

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

// quietLoggers returns the loggers that are at WARN by default, as in Kafka's stock configuration.
func (v Version) quietLoggers() []namedLogger {
	all := []namedLogger{{"requests", "kafka.request.logger"}, {"channel", "kafka.network.RequestChannel$"}}
	if v.Features.Has(MovedTools) {
		return all
	}
	return append(all, namedLogger{name: "org.apache.zookeeper"})
}

// LogLevels returns the levels that a node starts with: weir's defaults, overridden by the declared levels.
func (v Version) LogLevels(declared map[string]string) loglevel.Levels {
	all := loglevel.Levels{loglevel.Root: "INFO"}
	for _, l := range v.quietLoggers() {
		all[l.name] = "WARN"
	}
	for logger, level := range declared {
		all[logger] = strings.ToUpper(level)
	}
	return all
}

// loggers returns the loggers other than the root in the order of the logging file.
func (s Spec) loggers() []namedLogger {
	all := s.version().quietLoggers()
	for _, name := range slices.Sorted(maps.Keys(s.LogLevels)) {
		if name != loglevel.Root && !slices.ContainsFunc(all, func(l namedLogger) bool { return l.name == name }) {
			all = append(all, namedLogger{fmt.Sprintf("logger%d", len(all)+1), name})
		}
	}
	return all
}

// logging returns the logging configuration file, which a broker and a controller on one machine share.
func (s Spec) logging() machine.File {
	v := s.version()
	name, header, live := "log4j.properties", log4j, []string{log4jRootKey, log4jLoggerKeys}
	line := log4jLoggerKeys + "%[2]s=%[3]s\n"
	if v.Features.Has(MovedTools) {
		name, header, live = "log4j2.properties", log4j2, []string{log4j2RootKey, log4j2LoggerKeys}
		line = log4j2LoggerKeys + "%[1]s.name=%[2]s\n" + log4j2LoggerKeys + "%[1]s.level=%[3]s\n"
	}
	levels := v.LogLevels(s.LogLevels)
	text := fmt.Sprintf(header, levels[loglevel.Root])
	for _, l := range s.loggers() {
		text += fmt.Sprintf(line, l.id, l.name, levels[l.name])
	}
	file := s.Layout.LoggingFile(Component, name, text)
	if v.Features.Has(LiveLogLevels) {
		file.Live = live
	}
	return file
}

// readLogLevels returns the levels in a machine's logging file that are not weir's defaults.
func (s Spec) readLogLevels(texts map[string]string) map[string]string {
	file := s.logging().Path
	lines, _ := properties.Parse(texts[file]) // an unparsable file is treated as empty
	found := map[string]string{loglevel.Root: lines[log4jRootKey] + lines[log4j2RootKey]}
	for key, value := range lines {
		if logger, ok := strings.CutPrefix(key, log4jLoggerKeys); ok {
			found[logger] = value
		} else if strings.HasPrefix(key, log4j2LoggerKeys) && path.Ext(key) == ".name" {
			found[value] = lines[strings.TrimSuffix(key, "name")+"level"]
		}
	}
	var declared map[string]string
	defaults := s.version().LogLevels(nil)
	for logger, value := range found {
		value, _, _ = strings.Cut(value, ",") // Log4j 1 lists the appenders after the level
		if level, err := loglevel.Parse(value); err == nil && level != defaults[logger] && loglevel.CheckName(logger) == nil {
			if declared == nil {
				declared = map[string]string{}
			}
			declared[logger] = level
		}
	}
	return declared
}

func validateLogLevels(s Spec, p *problem.List) {
	for _, logger := range slices.Sorted(maps.Keys(s.LogLevels)) {
		err := loglevel.CheckName(logger)
		if err == nil {
			_, err = loglevel.Parse(s.LogLevels[logger])
		}
		if err != nil {
			p.Add(fmt.Sprintf("logLevels[%q]", logger), "%v", err)
		}
	}
}

// hasOwnLogging reports whether JVM options replace weir's logging file with another one.
func hasOwnLogging(options string) bool {
	return strings.Contains(options, "-Dlog4j.configuration") || strings.Contains(options, "-Dlog4j2.configuration")
}

// LoggingNodes returns the nodes whose log levels weir manages while they run. It omits the nodes that have their own
// logging file, and returns nil for Kafka 0.8.
func (s Spec) LoggingNodes() (all []loglevel.Node) {
	if s = s.WithDefaults(); !s.version().Features.Has(LiveLogLevels) {
		return nil
	}
	for _, b := range s.Brokers {
		if !hasOwnLogging(s.BrokerNode(b).JVMOptions) {
			all = append(all, loglevel.Node{Machine: b.Machine, ID: b.ID, Address: s.ClientAddress(b)})
		}
	}
	controllers, port := s.RunningControllers()
	for _, c := range controllers {
		if !hasOwnLogging(s.ControllerNode(c).JVMOptions) {
			all = append(all, loglevel.Node{Machine: c.Machine, ID: c.ID, Address: address.WithPort(c.Address, port), Dedicated: true})
		}
	}
	return all
}
