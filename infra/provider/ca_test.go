package provider

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/blang/semver"
	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/integration"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/lifecycle"
	"weir/provision/fleet"
	"weir/provision/kafka/security/certificate"
	"weir/provision/network/networktest"
	"weir/provision/release"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	"weir/provision/workstation/consent"
)

// caStack runs the provider's Check for a secured cluster, as consecutive runs of ops do.
type caStack struct {
	*testing.T
	dir    string
	inputs object
	state  property.Map
}

// newCAStack creates a cluster. Its directory has two company CAs with different roots: a/kept.pem and b/kept.pem.
func newCAStack(t *testing.T, tls object) *caStack {
	t.Helper()
	s := &caStack{T: t, dir: t.TempDir(), inputs: validInputs(t, "Kafka")}
	for _, name := range []string{"a", "b"} {
		c := exec.Command("sh", "-c", "mkdir "+name+"; cd "+name+"\n"+strings.ReplaceAll(corporateCAScript, "Company", name))
		c.Dir = s.dir
		if out, err := c.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	s.inputs["mode"], s.inputs["release"] = text("kraft"), property.New(object{"version": text("4.4.0")})
	s.inputs["tls"], s.inputs["security"], s.inputs["brokers"] = property.New(tls), property.New(object{}), list(server("m1", 0, "10.0.0.1"))
	delete(s.inputs, "zookeeper")
	s.up(Options{})
	return s
}

func (s *caStack) provider(o Options) integration.Server {
	s.Helper()
	pool := remote.NewPool(remote.WithDialer(remotetest.LoopbackDialer{}))
	s.Cleanup(func() { _ = pool.Close() })
	env := &Env{
		Fleet: &fleet.Fleet{Pool: pool},
		Store: &release.Store{Dir: s.TempDir()}, Runs: &Runs{Root: s.dir},
		Options: o,
	}
	env.Network = networktest.New(s)
	provider, err := New(env)
	if err != nil {
		s.Fatal(err)
	}
	server, err := integration.NewServer(s.Context(), Name, semver.MustParse(Version), integration.WithProvider(provider))
	if err != nil {
		s.Fatal(err)
	}
	return server
}

func (s *caStack) check(o Options) (property.Map, error) {
	s.Helper()
	res, err := s.provider(o).Check(p.CheckRequest{Urn: urn("Kafka"), Inputs: property.NewMap(s.inputs), State: s.state})
	if len(res.Failures) > 0 {
		s.Fatal(res.Failures)
	}
	return res.Inputs, err
}

// up applies a run, and checks that the next plain run would change nothing.
func (s *caStack) up(o Options) KafkaArgs {
	s.Helper()
	var err error
	if s.state, err = s.check(o); err != nil {
		s.Fatal(err)
	}
	if again, err := s.check(Options{}); err != nil || !again.Equals(s.state) {
		s.Errorf("a plain up after %+v changes the cluster, or fails: %v", o, err)
	}
	return s.args()
}

func (s *caStack) args() KafkaArgs {
	k, _ := lifecycle.DecodePrevious[KafkaArgs](s.state)
	return k
}

func (s *caStack) wantRefusal(o Options, cause string) {
	s.Helper()
	if _, err := s.check(o); err == nil || !strings.Contains(err.Error(), cause) {
		s.Errorf("%+v: got error %v, want %q", o, err, cause)
	}
}

// markUnreachable records that a refresh could not reach a machine.
func (s *caStack) markUnreachable(name string) {
	machines := s.state.Get(lifecycle.MachinesKey).AsMap()
	s.state = s.state.Set(lifecycle.MachinesKey, property.New(machines.Set(name, property.New(machines.Get(name).AsMap().Set("unreachable", text("timeout"))))))
}

// install gives the node on m1 the stores of some arguments.
func (s *caStack) install(dir string, k KafkaArgs) {
	s.Helper()
	tls := k.Spec().TLS
	for name, content := range map[string]string{
		"server.properties": "ssl.keystore.location=" + dir + "/broker-1.pem\nssl.truststore.location=" + dir + "/authority-1.pem\n",
		"broker-1.pem":      tls.Certificates["m1"], "authority-1.pem": tls.Authority, "authority-1.key": tls.AuthorityKey,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			s.Fatal(err)
		}
	}
}

func (s *caStack) read(name string) string {
	s.Helper()
	content, err := os.ReadFile(filepath.Join(s.dir, name))
	if err != nil {
		s.Fatal(err)
	}
	return string(content)
}

// job returns the login of a job after a change of the cluster.
func (s *caStack) job(was *JobLogin) *JobLogin {
	s.Helper()
	l := &JobLogin{Authority: *s.args().Authority, User: "job"}
	if err := l.certify(s.Context(), &Env{Runs: &Runs{Root: s.dir}}, was); err != nil {
		s.Fatal(err)
	}
	return l
}

func companyTLS(name string) object { return object{"authority": text(name + "/kept.pem")} }

func markOf(k KafkaArgs) string { return k.Spec().TLS.AuthorityMark }

func TestCARotation(t *testing.T) {
	for name, c := range map[string]struct {
		from, to object
		start    Options
	}{
		"generated to generated": {object{}, object{}, Options{Consent: consent.Consent{CAPhase: certificate.Trusted}}},
		"generated to company":   {object{}, companyTLS("a"), Options{}},
		"company to company":     {companyTLS("a"), companyTLS("b"), Options{}},
		"company to generated":   {companyTLS("a"), object{}, Options{}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newCAStack(t, c.from)
			old, oldJob := s.args(), s.job(nil)
			s.inputs["tls"] = property.New(c.to)

			trusted := s.up(c.start)
			newCA := trusted.Authority.bundle().Signer()
			if trusted.Authority.Certificate != newCA+old.Authority.Certificate || trusted.Certificates["m1"] != old.Certificates["m1"] {
				t.Error("step 1: want both CAs and the old node certificate")
			}
			if !strings.Contains(*trusted.trust(), value(old.Chain)) {
				t.Error("step 1: the clients' bundle lacks the root of the old CA")
			}
			if *s.job(oldJob).Certificate != *oldJob.Certificate {
				t.Error("step 1: the job has a new certificate")
			}
			if repeated := s.up(c.start); *repeated.Authority != *trusted.Authority {
				t.Error("repeating step 1 creates another CA")
			}
			s.wantRefusal(Options{Consent: consent.Consent{CAPhase: certificate.Dropped}}, "have not been reissued")
			s.wantRefusal(Options{Renew: true}, "--reissue")

			reissued := s.up(Options{Consent: consent.Consent{CAPhase: certificate.Reissued}})
			if !reissued.Certificates["m1"].pair().Serves(newCA, "10.0.0.1", time.Now()) || !reissued.Authority.bundle().Contains(old.Authority.Certificate) {
				t.Error("step 2: want both CAs and a loadable node certificate of the new one")
			}
			if markOf(reissued) == markOf(trusted) {
				t.Error("step 2 restarts no node, so Raft clients keep the old certificate")
			}
			if !s.job(oldJob).Certificate.pair().Identifies(newCA, "job", time.Now()) {
				t.Error("step 2: the job keeps its old certificate")
			}

			dropped := s.up(Options{Consent: consent.Consent{CAPhase: certificate.Dropped}})
			if dropped.Authority.Certificate != newCA || dropped.Certificates["m1"] != reissued.Certificates["m1"] {
				t.Error("step 3: want only the new CA, and the certificate of step 2")
			}
			for _, ca := range certificate.Bundle(*old.trust()).CAs() {
				if strings.Contains(*dropped.trust(), ca) {
					t.Error("step 3: the clients' bundle still has the old CA or its root")
				}
			}
		})
	}
}

func TestCARotation_PlanKeepsTheStoredKey(t *testing.T) {
	s := newCAStack(t, object{})
	stored := s.read(".weir/test/authority.pem")
	if _, err := s.check(Options{Consent: consent.Consent{CAPhase: certificate.Trusted}}); err != nil || s.read(".weir/test/authority.pem") != stored {
		t.Errorf("the plan replaced the CA in use, or failed: %v", err)
	}
}

func TestCARotation_NeverReusesADroppedCA(t *testing.T) {
	s := newCAStack(t, object{})
	exposed := s.args().Authority.Certificate
	s.inputs["tls"] = property.New(companyTLS("a"))
	for _, phase := range []certificate.Phase{"", certificate.Reissued, certificate.Dropped} {
		s.up(Options{Consent: consent.Consent{CAPhase: phase}})
	}
	s.inputs["tls"] = property.New(object{})
	if s.up(Options{}).Authority.bundle().Contains(exposed) {
		t.Error("the dropped CA is trusted again")
	}
}

func TestCARotation_Refusals(t *testing.T) {
	t.Run("a machine is unreachable", func(t *testing.T) {
		s := newCAStack(t, object{})
		s.markUnreachable("m1")
		s.wantRefusal(Options{Consent: consent.Consent{CAPhase: certificate.Trusted}}, "machine m1 is unreachable")
	})
	t.Run("the CA changes again before step 2", func(t *testing.T) {
		s := newCAStack(t, object{})
		s.inputs["tls"] = property.New(companyTLS("a"))
		s.up(Options{})
		s.inputs["tls"] = property.New(companyTLS("b"))
		s.wantRefusal(Options{Consent: consent.Consent{CAPhase: certificate.Reissued}}, "does not trust yet")
	})
}

// Earlier versions reissued the certificates in the second up, without a restart, and never dropped the old CA.
func TestCARotation_StartedByAnEarlierVersion(t *testing.T) {
	s := newCAStack(t, companyTLS("a"))
	moved := s.args()
	old, err := certificate.NewCA("test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	bundle := moved.Authority.Certificate + old.Certificate
	s.state = s.state.Set(authorityKey, property.New(s.state.Get(authorityKey).AsMap().Set("certificate", text(bundle))))
	upgraded := s.up(Options{})
	if upgraded.Authority.Certificate != bundle || upgraded.Certificates["m1"] != moved.Certificates["m1"] || *upgraded.Chain != *moved.Chain {
		t.Error("upgrading weir changes the nodes' files")
	}
	s.up(Options{Renew: true})
	s.wantRefusal(Options{Consent: consent.Consent{CAPhase: certificate.Dropped}}, "have not been reissued")
	if markOf(s.up(Options{Consent: consent.Consent{CAPhase: certificate.Reissued}})) == markOf(upgraded) {
		t.Error("the nodes do not restart before the old CA is dropped")
	}
	if got := s.up(Options{Consent: consent.Consent{CAPhase: certificate.Dropped}}); got.Authority.Certificate != moved.Authority.Certificate {
		t.Error("the old CA is still trusted")
	}
}

func TestCARotation_SurvivesALostState(t *testing.T) {
	m := remotetest.Start(t, remotetest.Config{Name: "m1"})
	for name, to := range map[string]object{"generated": {}, "company": companyTLS("b")} {
		t.Run(name, func(t *testing.T) {
			s := newCAStack(t, companyTLS("a"))
			s.inputs["tls"] = property.New(to)
			for _, phase := range []certificate.Phase{"", certificate.Reissued, certificate.Dropped} {
				want, dir := s.up(Options{Consent: consent.Consent{CAPhase: phase}}), t.TempDir()
				s.install(dir, want)
				s.inputs["configDir"], s.inputs["brokers"] = text(dir), list(property.New(server("m1", 0, "10.0.0.1").AsMap().Set("connection", connectionTo(m))))
				s.state = property.Map{}
				if got := s.up(Options{}); *got.Authority != *want.Authority || got.Certificates["m1"] != want.Certificates["m1"] {
					t.Errorf("phase %s: the recovered CA or certificate differs", want.Authority.bundle().Phase())
				}
			}
		})
	}
}

func TestRenew_AlwaysIssuesANewKey(t *testing.T) {
	for name, tls := range map[string]object{
		"generated CA":    {},
		"company CA":      companyTLS("a"),
		"signing command": {"authority": text("a/both.pem"), "sign": text("cd a && ./sign 2>/dev/null")},
	} {
		t.Run(name, func(t *testing.T) {
			s := newCAStack(t, tls)
			for range 2 {
				was := s.args()
				if got := s.up(Options{Renew: true}); got.Certificates["m1"].PrivateKey == was.Certificates["m1"].PrivateKey || markOf(got) != markOf(was) {
					t.Error("want a new key, and no restart")
				}
			}
		})
	}
}
