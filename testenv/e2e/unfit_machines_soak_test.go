//go:build soak

package e2e

import (
	"testing"

	"weir/testenv"
)

// These cases wait for a timeout, or nearly duplicate a case of the machines suite.
func TestUp_RejectsMachinesWithoutRootAccess_Soak(t *testing.T) {
	wantRefusals(t, []refusal{
		{
			name:    "unreachable machine",
			second:  "{name: bare-2, address: {{.nobody}}, hostKey: {{.second.HostKey}}}",
			wantErr: []string{"machine bare-2 ({{.nobody}}:22)", "unreachable", "check that the machine is up"},
		},
		{
			name: "host missing from known_hosts",
			ssh:  "{privateKeyFile: {{.second.PrivateKeyFile}}, knownHosts: {{.empty}}}", second: "{name: bare-2, address: {{.second.Address}}}",
			wantErr: []string{"machine bare-2", "unknown host key", "{{.empty}}", "ssh-keyscan"},
		},
		{
			name: "wrong SSH password", ssh: "{}",
			second:  "{name: bare-2, address: {{.second.Address}}, hostKey: {{.second.HostKey}}, user: anna}",
			secrets: map[string]string{"sshPassword": "wrong-password-of-anna"},
			wantErr: []string{"machine bare-2", "authentication failed for user anna", "password", "check the user name and password"},
		},
		{
			name:    "user not in sudoers",
			second:  "{name: bare-2, address: {{.second.Address}}, hostKey: {{.second.HostKey}}, user: bert}",
			secrets: map[string]string{"sudoPassword": usersPassword},
			wantErr: []string{"machine bare-2", "user bert cannot become root", "the user is not allowed to use sudo", "sudo group"},
		},
		{
			name:    "wrong sudo password",
			second:  "{name: bare-2, address: {{.second.Address}}, hostKey: {{.second.HostKey}}, user: anna}",
			secrets: map[string]string{"sudoPassword": "wrong-password-of-anna"},
			wantErr: []string{"machine bare-2", "user anna cannot become root", "sudo rejected the password", "ops secret set --stack refused sudoPassword"},
		},
		{
			name:   "sudo not installed",
			second: "{name: bare-2, address: {{.second.Address}}, hostKey: {{.second.HostKey}}, user: anna}",
			arrange: func(t *testing.T, _, second testenv.Machine) {
				undo(t, second, "mv /usr/bin/sudo.away /usr/bin/sudo")
				on(t, second, "mv /usr/bin/sudo /usr/bin/sudo.away")
			},
			wantErr: []string{"machine bare-2", "user anna cannot become root", "sudo is not installed", "install sudo"},
		},
	})
}
