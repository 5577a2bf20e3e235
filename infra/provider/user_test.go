package provider

import (
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/lifecycle"
	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/brokertest"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/security/clientcert"
	"weir/provision/remote"
)

// userFixture drives a User resource against a running secured broker, the way the engine would.
type userFixture struct {
	t     *testing.T
	b     kafkatest.SecuredBroker
	env   *Env
	args  UserArgs
	state UserState
}

func (u *userFixture) must(err error) {
	u.t.Helper()
	if err != nil {
		u.t.Fatal(err)
	}
}

func (u *userFixture) update() {
	u.t.Helper()
	res, err := (User{u.env}).Update(u.t.Context(), infer.UpdateRequest[UserArgs, UserState]{Inputs: u.args, State: u.state})
	u.must(err)
	u.state = res.Output
}

func (u *userFixture) read() infer.ReadResponse[UserArgs, UserState] {
	u.t.Helper()
	res, err := (User{u.env}).Read(u.t.Context(), infer.ReadRequest[UserArgs, UserState]{ID: u.args.Name, Inputs: u.args, State: u.state})
	u.must(err)
	return res
}

// canAuthenticate reports whether the broker accepts the given credentials.
func (u *userFixture) canAuthenticate(l *UserLogin) bool {
	u.t.Helper()
	err := u.b.Admin.Access().LogIn(u.t.Context(), u.b.Passwords, adminapi.Login{User: u.args.Name, Password: l.Password, Mechanism: l.Mechanism, Authority: u.b.CA})
	if err != nil && !errors.Is(err, adminapi.ErrWrongPassword) {
		u.t.Fatal(err)
	}
	return err == nil
}

func (u *userFixture) describe() access.User {
	u.t.Helper()
	is, err := u.b.Admin.User(u.t.Context(), u.args.Name)
	u.must(err)
	return is
}

func right(operation, topic string) Right {
	return Right{Resource: access.Topic, Name: topic, Operation: operation}
}

func TestUser_Lifecycle_WithJVM(t *testing.T) {
	b := kafkatest.StartSecured(t)
	pool := remote.NewPool()
	t.Cleanup(func() { _ = pool.Close() })
	u := &userFixture{t: t, b: b, env: registered(t, &Env{Fleet: &fleet.Fleet{Pool: pool}})}
	_, port, _ := net.SplitHostPort(b.Passwords)
	passwords, _ := strconv.Atoi(port)
	version := "4.4.0"
	u.args = UserArgs{
		Brokers:      []BrokerRef{{Machine: "m1", Address: b.Open, Connection: lifecycle.Connection{Address: "127.0.0.1"}}},
		KafkaVersion: &version, Name: "shop", PasswordPort: &passwords, Authority: &b.CA,
		Rights: []Right{right(access.Write, "orders"), right(access.Read, "prices")}, Quotas: map[string]float64{"producer_byte_rate": 1e6},
	}
	made, err := (User{u.env}).Create(t.Context(), infer.CreateRequest[UserArgs]{Inputs: u.args})
	u.must(err)
	u.state = made.Output
	first := u.state.Login
	if is := u.describe(); len(is.ACLs) != 2 || is.Quotas["producer_byte_rate"] != 1e6 || !u.canAuthenticate(first) {
		t.Fatalf("got %+v", is)
	}

	manualACL := right(access.Read, "secrets").acl()
	u.must(b.Admin.ChangeRules(t.Context(), "User:shop", access.Batch{ACLs: []access.ACL{manualACL}}))
	u.must(b.Admin.ChangeRules(t.Context(), "User:shop", access.Batch{Delete: true, ACLs: []access.ACL{right(access.Write, "orders").acl()}}))
	u.must(b.Admin.SetPassword(t.Context(), "shop", access.Password{Mechanism: first.Mechanism, Text: "by hand"}))
	seen := u.read()
	if len(seen.Inputs.Rights) != 1 || seen.Inputs.Refused == nil || len(seen.State.Drift["shop"]) != 2 {
		t.Errorf("what was changed by hand: got %+v", seen.State)
	}
	u.state = seen.State
	u.args.Rights = []Right{right(access.Write, "orders")} // drop the ACL on prices
	u.update()
	if is := u.describe(); !slices.Equal(is.ACLs, []access.ACL{right(access.Write, "orders").acl(), manualACL}) || !u.canAuthenticate(first) {
		t.Errorf("got %+v; want what is declared, what somebody gave by hand, and the password as it was", is)
	}

	checked, err := (User{&Env{Options: Options{Rotate: map[string]string{"shop": "2999-01-01T00:00:00Z"}}}}).Check(t.Context(), infer.CheckRequest{NewInputs: property.NewMap(object{
		"name": text("shop"), "brokers": property.New(property.Computed),
	})})
	u.must(err)
	u.args.Rotated = checked.Inputs.Rotated
	u.update()
	second := u.state.Login
	if first.Password == second.Password || !u.canAuthenticate(first) || !u.canAuthenticate(second) {
		t.Error("after a rotation, the old and the new password do not both work")
	}
	u.update() // simulate a second run of the same ops user password command
	if *u.state.Login != *second {
		t.Error("a second run made another password")
	}
	given := "given by a person"
	u.args.Password = &given
	if _, err := (User{u.env}).Update(t.Context(), infer.UpdateRequest[UserArgs, UserState]{Inputs: u.args, State: u.state}); err == nil {
		t.Error("a third password took the place of one that works")
	}
	u.must(b.Admin.RevokePassword(t.Context(), "shop", first.Mechanism))
	u.awaitRemoval("the old password", func(is access.User) bool { return len(is.Passwords) == 1 })
	u.update()
	if u.state.Login.Password != given || !u.canAuthenticate(second) {
		t.Errorf("got %+v; want the password that was given beside the last one", u.state.Login)
	}

	withPassword, passwordless := u.args, true
	u.args.PasswordPort, u.args.Password, u.args.Passwordless = nil, nil, &passwordless
	if seen := u.read(); seen.Inputs.Refused == nil {
		t.Error("the passwords of a passwordless user are not reported as drift")
	}
	u.update()
	u.awaitRemoval("the passwords", func(is access.User) bool { return len(is.Passwords) == 0 })
	if u.state.Login != nil || u.canAuthenticate(second) || len(u.describe().ACLs) != 2 {
		t.Errorf("after a change to mTLS: got %+v; want the ACLs and no password", u.describe())
	}
	u.args = withPassword
	u.update()

	_, err = (User{u.env}).Delete(t.Context(), infer.DeleteRequest[UserState]{State: u.state})
	u.must(err)
	u.awaitRemoval("the user", func(is access.User) bool { return len(is.ACLs)+len(is.Passwords)+len(is.Quotas) == 0 })
	u.reuseName()
}

// recordCertificate adds a certificate that is valid for a day to the cluster's list.
func (u *userFixture) recordCertificate(user string) {
	u.t.Helper()
	ctx := u.t.Context()
	u.must(u.b.Admin.Create(ctx, kafka.Topic{Name: clientcert.Topic, Partitions: 1, ReplicationFactor: 1}))
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	config.Metadata.Retry.Max = int(propagationTimeout / config.Metadata.Retry.Backoff)
	config.Producer.Retry.Max = int(propagationTimeout / config.Producer.Retry.Backoff)
	producer, err := sarama.NewSyncProducer([]string{u.b.Open}, config)
	u.must(err)
	defer producer.Close()
	message, err := clientcert.Record{User: user, Serial: "0A", NotAfter: time.Now().Add(24 * time.Hour)}.Message()
	u.must(err)
	_, _, err = producer.SendMessage(message)
	u.must(err)
}

// reuseName creates the removed user again, while one of its certificates is valid.
func (u *userFixture) reuseName() {
	u.t.Helper()
	create := func(args UserArgs, preview bool) error {
		_, err := (User{u.env}).Create(u.t.Context(), infer.CreateRequest[UserArgs]{Inputs: args, DryRun: preview})
		return err
	}
	u.recordCertificate(u.args.Name)
	u.env.ReinstateCertificates = []string{"another"}
	for _, preview := range []bool{false, true} {
		if err := create(u.args, preview); !strings.Contains(fmt.Sprint(err), "certificate 0A") {
			u.t.Errorf("preview: %t: got %v, want a refusal", preview, err)
		}
	}
	if got := u.describe(); len(got.ACLs)+len(got.Passwords)+len(got.Quotas) > 0 {
		u.t.Errorf("after the refusal: got %+v, want no user", got)
	}
	unused := u.args
	unused.Name = "unused"
	u.must(create(unused, false))
	u.env.ReinstateCertificates = []string{u.args.Name}
	u.must(create(u.args, false))
}

// awaitRemoval polls the broker until a deletion has propagated.
func (u *userFixture) awaitRemoval(what string, gone func(access.User) bool) {
	u.t.Helper()
	for deadline := time.Now().Add(propagationTimeout); ; time.Sleep(50 * time.Millisecond) {
		is := u.describe()
		if gone(is) {
			return
		}
		if time.Now().After(deadline) {
			u.t.Fatalf("%s is left: %+v", what, is)
		}
	}
}

// propagationTimeout is far longer than even a busy broker needs to see a change.
const propagationTimeout = time.Minute

// The author of a custom Pulumi program should learn about missing inputs at preview time.
func TestUserCheck_RejectsMissingInputs(t *testing.T) {
	for name, c := range map[string]struct {
		inputs object
		want   []string
	}{
		"no broker":              {object{"name": text("shop"), "password": text("a long password")}, nil},
		"a password, no port":    {object{"name": text("shop"), "brokers": property.New(property.Computed), "password": text("a long password")}, []string{"passwordPort"}},
		"no authority":           {object{"name": text("shop"), "brokers": property.New(property.Computed), "password": text("a long password"), "passwordPort": property.New(9096.0)}, []string{"authority"}},
		"unknown during preview": {object{"name": text("shop"), "brokers": property.New(property.Computed), "password": text("a long password"), "passwordPort": property.New(property.Computed), "authority": property.New(property.Computed)}, nil},
		"mTLS user":              {object{"name": text("shop"), "brokers": property.New(property.Computed)}, nil},
	} {
		checked, err := (User{&Env{}}).Check(t.Context(), infer.CheckRequest{NewInputs: property.NewMap(c.inputs)})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, f := range checked.Failures {
			got = append(got, f.Property)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: refused for %q, want %q: %+v", name, got, c.want, checked.Failures)
		}
	}
}

func TestUserCheck_DeniesReservedTopicsToWildcards(t *testing.T) {
	checked, err := (User{&Env{}}).Check(t.Context(), infer.CheckRequest{NewInputs: property.NewMap(object{
		"name": text("ingest"), "brokers": property.New(property.Computed),
		"rights": list(property.New(property.NewMap(object{"resource": text("topic"), "name": text("*"), "operation": text("Write")}))),
	})})
	want := access.WithDenials("ingest", access.Permissions{Write: []string{"*"}}.ACLs())
	if got := checked.Inputs.grant().user().ACLs; err != nil || len(got) < 2 || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

func TestUserCheck_ExpandsShortForms(t *testing.T) {
	s := serve(t)
	deny := list(property.New(object{"deny": list(text("Read")), "topics": list(text("a"))}))
	for want, inputs := range map[string]object{
		"[Read on group g* deny Read on topic a Write on topic a] []": {
			"write": list(text("a"), text("a")), "groups": list(text("g*")), "acls": deny,
		},
		"unknown":               {"write": list(text("a"), property.New(property.Computed))},
		"{write[0] invalid":     {"write": list(text("a b"))},
		"{quotas.rate unknown":  {"quotas": property.New(object{"rate": property.New(1.0)})},
		"{name invalid":         {"name": text("*")},
		"must be passwordless":  {"name": text("CN=broker")},
		"{passwordless cannot ": {"password": text("p"), "passwordless": property.New(true)},
	} {
		given := property.NewMap(inputs)
		if given.Get("name").IsNull() {
			given = given.Set("name", text("shop"))
		}
		res, err := s.Check(p.CheckRequest{Urn: urn("User"), Inputs: given})
		got := "unknown"
		if !res.Inputs.Get("rights").HasComputed() {
			got = fmt.Sprint(adapter.Decode[UserArgs](res.Inputs).grant().user().ACLs, res.Failures)
		}
		if err != nil || !strings.Contains(got, want) {
			t.Errorf("%v: got %s and error %v, want %s", inputs, got, err, want)
		}
	}
}

// Brokers compare host addresses as strings, so a deny ACL in any other notation would never match.
func TestUserCheck_NormalizesACLHosts(t *testing.T) {
	for _, c := range []struct{ version, host, want string }{
		{"4.4.0", "fd00:63::1", "fd00:63:0:0:0:0:0:1"}, {"4.4.0", "10.0.0.5/24", "10.0.0.0/24"}, {"3.9.2", "10.0.0.0/24", ""}, {"4.4.0", "shop.example", ""},
	} {
		checked, err := (User{&Env{}}).Check(t.Context(), infer.CheckRequest{NewInputs: property.NewMap(object{
			"name": text("shop"), "kafkaVersion": text(c.version), "brokers": property.New(property.Computed),
			"rights": list(property.New(property.NewMap(object{"resource": text("topic"), "name": text("orders"), "operation": text("Read"), "host": text(c.host)}))),
		})})
		if err != nil {
			t.Fatal(err)
		}
		refused := slices.ContainsFunc(checked.Failures, func(f p.CheckFailure) bool { return f.Property == "rights[0].host" })
		if refused != (c.want == "") || !refused && *checked.Inputs.Rights[0].Host != c.want {
			t.Errorf("Kafka %s, %s: got %+v, %v; want %q", c.version, c.host, checked.Inputs.Rights, checked.Failures, c.want)
		}
	}
}

// After ops down, the brokers are stopped, but their data still contains the users' passwords.
func TestUserPreview_MarksConditionalPasswordCreation(t *testing.T) {
	port, container := 9096, true
	for name, c := range map[string]struct {
		made  bool
		login *UserLogin
		want  string
	}{
		"brokers unreachable":                        {true, nil, "unless the user already has two passwords"},
		"brokers unreachable, password in the state": {true, &UserLogin{Mechanism: access.SCRAM512}, "unless it is already set"},
		"containers not created yet":                 {false, nil, access.SCRAM512},
	} {
		t.Run(name, func(t *testing.T) {
			env := registered(t, &Env{Fleet: &fleet.Fleet{Pool: remote.NewPool()}})
			if !c.made {
				env.containers.setPlan("127.0.0.1", lifecycle.PlanCreate)
			}
			hangsUp := brokertest.Listen(t, func([]byte) []byte { return nil })
			file := filepath.Join(t.TempDir(), "plans")
			plans := &Runs{Plans: file}
			ctx, _ := plans.Open(t.Context(), "urn:pulumi:test::weir::weir:index:User::shop", false)
			a := UserArgs{Name: "shop", PasswordPort: &port, Brokers: []BrokerRef{{Machine: "m1", Address: hangsUp, Connection: lifecycle.Connection{Address: "127.0.0.1", Container: &container}}}}
			previous := UserState{Login: c.login}
			if err := errors.Join((User{env}).preview(ctx, a, previous, true), plans.Close()); err != nil {
				t.Fatal(err)
			}
			steps := readPlans(t, file)["User shop"].Machines[0].Steps
			if len(steps) != 1 || steps[0].Kind != "password" || steps[0].Detail != c.want {
				t.Errorf("got %+v, want a password, %s", steps, c.want)
			}
		})
	}
}

// The brokers that already exist know the user, so adding a container must not make the user look new.
func TestUserPreview_QueriesExistingBrokersWhileClusterGrows(t *testing.T) {
	port, container := 9096, true
	env := registered(t, &Env{Fleet: &fleet.Fleet{Pool: remote.NewPool()}})
	env.containers.setPlan("127.0.0.2", lifecycle.PlanCreate)
	hangsUp := brokertest.Listen(t, func([]byte) []byte { return nil })
	file := filepath.Join(t.TempDir(), "plans")
	plans := &Runs{Plans: file}
	ctx, _ := plans.Open(t.Context(), "urn:pulumi:test::weir::weir:index:User::shop", false)
	a := UserArgs{Name: "shop", PasswordPort: &port, Brokers: []BrokerRef{
		{Machine: "m1", Address: hangsUp, Connection: lifecycle.Connection{Address: "127.0.0.1", Container: &container}},
		{Machine: "m2", Address: hangsUp, Connection: lifecycle.Connection{Address: "127.0.0.2", Container: &container}},
	}}
	if existing, newCluster := env.existingBrokers(a.Brokers); newCluster || len(existing) != 1 || existing[0].Machine != "m1" {
		t.Fatalf("got %d brokers and new cluster %t, want only m1", len(existing), newCluster)
	}
	previous := UserState{Login: &UserLogin{Mechanism: access.SCRAM512}, Applied: &UserGrant{}}
	if err := errors.Join((User{env}).preview(ctx, a, previous, false), plans.Close()); err != nil {
		t.Fatal(err)
	}
	if plan := readPlans(t, file)["User shop"].Machines[0]; len(plan.Steps) != 0 || plan.Unreachable == "" {
		t.Errorf("got %+v, want no steps, and the reason why m1 did not respond", plan)
	}
}
