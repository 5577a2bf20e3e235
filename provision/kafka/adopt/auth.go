package adopt

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"weir/provision/kafka/listener"
	"weir/provision/machine/process"
)

// jaasProperty is the system property that names the JAAS file.
const jaasProperty = "java.security.auth.login.config"

// withJAAS returns a KRaft node's settings with its JAAS file converted to settings. It reports a
// problem unless the result authenticates the same users as the running server.
func (j *evaluator) withJAAS(machine string, p process.Java, settings map[string]string) map[string]string {
	path, named := p.Properties()[jaasProperty]
	if !named || settings[rolesKey] == "" || p.Truncated {
		return settings // with ZooKeeper, the option itself is refused
	}
	const useSettings = "set listener.name.LISTENER.MECHANISM.sasl.jaas.config instead, restart the server and retry"
	all, err := listener.WithJAAS(settings, p.JAAS, p.Properties())
	optionFile := slices.IndexFunc(p.Options, func(o string) bool { return strings.HasPrefix(o, "@") || strings.HasPrefix(o, "-XX:VMOptionsFile=") })
	switch {
	case p.JAAS == "":
		j.add(machine, "%s: the JAAS file %q is missing, empty or not a local file; restore it and retry", p, path)
	case err != nil:
		j.add(machine, "%s: %v; correct %s, restart the server and retry", p, err, path)
	case maps.Equal(all, settings): // the server does not use the file
	case p.JAASModified:
		j.add(machine, "%s: %s was modified after the server started, so its users may differ from those in effect; review the file, restart the server and retry", p, path)
	case p.JAASOverride != "":
		j.add(machine, "%s: %s in java.security changes how Java reads %s; %s", p, p.JAASOverride, path, useSettings)
	case optionFile >= 0:
		j.add(machine, "%s: %s may set system properties that change how Java reads %s; %s", p, p.Options[optionFile], path, useSettings)
	}
	if err != nil {
		return settings
	}
	return all
}

// hiddenPath matches the paths that the sandbox of a unit hides.
var hiddenPath = regexp.MustCompile(`^/(home|root|run/user|tmp|var/tmp)/`)

// checkAuthFiles reports OAuth files that the new service could not read, and warns about properties
// files that may no longer match the running servers.
func (j *evaluator) checkAuthFiles() {
	for _, s := range j.found.Servers {
		if j.secured && s.ConfigModified {
			j.differs("%s: %s was modified after the server started; any change to users or ACL settings in it takes effect now", s.Machine, s.ConfigFile())
		}
		for _, file := range listener.OAuthFiles(s.written) {
			switch d := j.machines[s.Machine].Data[file]; {
			case !strings.HasPrefix(file, "/") || hiddenPath.MatchString(file):
				j.add(s.Machine, "OAuth requires %s, which is not visible to systemd services; copy it to a directory such as /etc/kafka, update the setting, restart the server and retry", file)
			case d.Kind == "":
				j.add(s.Machine, "OAuth requires %s, which does not exist; restore the file and retry", file)
			case d.Private || d.InaccessibleAncestor != "":
				j.add(s.Machine, "OAuth requires %s, which user %s cannot read; run chmod o+rX %s and retry", file, userOf(s.Java), cmp.Or(d.InaccessibleAncestor, file))
			}
		}
	}
}
