//go:build soak

package e2e

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/auto"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/weir"
	"weir/provision/kafka/client/adminapi"
)

// A user can have two passwords, so the second rotation succeeds only if the first password was revoked.
func TestComponent_RotatesPassword_Soak(t *testing.T) {
	s := newSSHStack(t, "rotation", 1)
	m, password := s.machines[0], ""
	program := func(ctx *pulumi.Context) error {
		_, err := weir.NewCluster(ctx, "events", &weir.ClusterArgs{
			Machines: weir.ClusterMachineArray{weir.ClusterMachineArgs{
				Name: pulumi.String(m.Name), Address: pulumi.String(m.Address), HostKey: pulumi.String(m.HostKey),
				InstanceId: pulumi.String("physical"),
			}},
			Ssh: weir.ClusterSSHArgs{PrivateKeyFile: pulumi.String(m.PrivateKeyFile)},
			Kafka: weir.ClusterKafkaArgs{
				Version: pulumi.String("4.4.0"), Mode: pulumi.String("kraft"), Heap: pulumi.String("320m"), JvmOptions: pulumi.String(componentJVM),
				Config: pulumi.ToStringMap(componentConfig), Tls: weir.ClusterTLSArgs{}, Security: weir.ClusterSecurityArgs{},
			},
			Users:   weir.ClusterUserMap{"shop": weir.ClusterUserArgs{Read: pulumi.ToStringArray([]string{"orders"})}},
			Secrets: pulumi.StringMap{"password.shop": pulumi.String(password)},
		})
		return err
	}
	env := map[string]string{}
	for line := range strings.Lines(s.mustOps(t, 0, "stack", "env").stdout) {
		if name, value, _ := strings.Cut(strings.TrimPrefix(line, "export "), "="); strings.HasPrefix(name, "PULUMI_") {
			env[name] = strings.Trim(value, "'\n")
		}
	}
	cli, err := auto.NewPulumiCommand(&auto.PulumiCommandOptions{Root: filepath.Dir(filepath.Dir(findPulumi(t))), SkipVersionCheck: true})
	if err != nil {
		t.Fatal(err)
	}
	stack, err := auto.UpsertStackInlineSource(t.Context(), s.stack, "weir", program, auto.WorkDir(s.dir), auto.Pulumi(cli), auto.EnvVars(env))
	if err != nil {
		t.Fatal(err)
	}
	up := func(next string) string {
		password = next
		res, err := stack.Up(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return res.StdOut
	}
	wantAll(t, up("the-first-password"), "the checks passed")
	first := s.login(t, "shop")
	up("the-second-password")
	second := s.login(t, "shop")
	wantAll(t, s.mustOps(t, 0, "user", "password", "shop", "--revoke-old", "--yes").stdout, "revoked the old password")
	wantAll(t, s.mustOps(t, 0, "verify", "--only", "access").stdout, "1 password tested")
	up("the-third-password")
	third := s.login(t, "shop")
	for _, c := range []struct {
		login    adminapi.Login
		password string
		want     error
	}{{first, "the-first-password", adminapi.ErrWrongPassword}, {second, "the-second-password", nil}, {third, "the-third-password", nil}} {
		if c.login.Password != c.password {
			t.Errorf("exported password: got %q, want %q", c.login.Password, c.password)
		}
		if err := authenticateAll(t.Context(), c.login, []string{m.Address + ":9096"}); !errors.Is(err, c.want) {
			t.Errorf("authenticating with %s: got %v, want %v", c.password, err, c.want)
		}
	}
}
