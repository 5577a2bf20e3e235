package provider

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/provision/broker/login"
	"weir/provision/certificate"
	"weir/provision/kafka"
	"weir/provision/parallel"
	"weir/provision/remote"
)

// KafkaTLS are the ports of the listeners with encryption, and who signs the certificates.
type KafkaTLS struct {
	// The port of clients with TLS; 9094 where not set.
	Port *int `pulumi:"port,optional"`
	// The port by which brokers reach each other, and ops reaches them; 9091 where not set.
	BrokersPort *int `pulumi:"brokersPort,optional"`
	// A file on this computer with the certificates of your own authority, in PEM: first the one that signs, with its
	// key unless sign is set. weir makes an authority where not set.
	Authority *string `pulumi:"authority,optional"`
	// A command that signs certificates: it reads a request in PEM, and prints the certificate.
	Sign *string `pulumi:"sign,optional"`
}

// KafkaSecurity has the settings of a closed cluster.
type KafkaSecurity struct {
	// The port of clients with a name and a password; 9096 where not set.
	Port *int `pulumi:"port,optional"`
	// Computed: the cluster was open, and still serves everybody, as its clients have to move first.
	Open *bool `pulumi:"open,optional"`
}

// Certificate is a certificate and its key, in PEM.
type Certificate struct {
	// The certificate, in PEM.
	Certificate string `pulumi:"certificate"`
	// Its private key, in PEM.
	PrivateKey string `pulumi:"privateKey" provider:"secret"`
}

func (c Certificate) pair() certificate.Pair {
	return certificate.Pair{Certificate: c.Certificate, Key: c.PrivateKey}
}

// tls returns the settings of the brokers' TLS listeners, or nil if there are none.
func (k *KafkaArgs) tls() *kafka.TLS {
	if k.TLS == nil {
		return nil
	}
	t := kafka.TLS{Port: value(k.TLS.Port), BrokersPort: value(k.TLS.BrokersPort)}
	if k.Authority == nil {
		return &t
	}
	t.Authority, t.Certificates = k.Authority.Certificate, map[string]string{}
	if !k.Authority.pair().Kept() {
		t.AuthorityKey = k.Authority.PrivateKey
	}
	for machine, c := range k.Certificates {
		t.Certificates[machine] = c.PrivateKey + c.Certificate
	}
	return &t
}

// trust returns the certificate of the authority.
func (k *KafkaArgs) trust() *string {
	if k.TLS == nil || k.Authority == nil {
		return nil
	}
	known := k.Authority.Certificate + value(k.Chain)
	return &known
}

// The inputs that certify computes.
const (
	authorityKey    = "authority"
	certificatesKey = "certificates"
)

// certified is a component whose servers prove who they are.
type certified interface {
	// certify makes the certificates that are missing or expire soon. It keeps the other
	// certificates of the previous inputs.
	certify(ctx context.Context, e *Env, before property.Map) error
}

// spec returns the security of the brokers, or nil if the cluster is open.
func (s *KafkaSecurity) spec() *kafka.Security {
	switch {
	case s == nil:
		return nil
	case value(s.Open):
		return &kafka.Security{Port: value(s.Port), Stage: kafka.Moved}
	}
	return &kafka.Security{Port: value(s.Port)}
}

// open keeps a cluster that was open so until its clients have moved: the change ends before the
// open ports are closed, and jobs of the cluster move after it.
func (s *KafkaSecurity) open(was *KafkaArgs) {
	if s == nil || len(was.Brokers) == 0 {
		return
	}
	s.Open = nil
	if was.Security == nil || value(was.Security.Open) {
		yes := true
		s.Open = &yes
	}
}

// certified returns the servers that have a certificate.
func (k *KafkaArgs) certified() servers {
	if k.Security == nil {
		return k.servers()
	}
	return k.all()
}

func (k *KafkaArgs) certify(ctx context.Context, e *Env, inputs property.Map) (err error) {
	was, _ := before[KafkaArgs](inputs)
	// It stays where TLS is taken out: clients trust it, and TLS may come back.
	k.Authority, k.Certificates = was.Authority, nil
	k.Security.open(&was)
	if k.TLS == nil {
		return nil
	}
	var left certificates
	if k.Authority == nil { // the state may be lost
		if left, err = k.found(ctx, e); err != nil {
			return err
		}
		k.Authority, was.Certificates = left.whole(), left.own
		was.Authority = k.Authority
		if len(left.own) > 0 && k.Authority == nil && k.TLS.Authority == nil {
			warn(ctx, left.successionText())
		}
	}
	now := time.Now()
	switch before := k.Authority; {
	case k.TLS.Authority != nil:
		left, err = k.foreign(ctx, e, &was)
	case before != nil && before.pair().Kept():
		left, before, k.Chain = was.moving(ctx, "weir's own authority"), nil, nil
		fallthrough
	default:
		k.Authority, err = e.authority(k.Cluster, before, func() (certificate.Pair, error) { return certificate.NewAuthority(k.Cluster, now) })
	}
	if err != nil {
		return err
	}
	for _, a := range left.authorities {
		k.Authority.Certificate = k.Authority.pair().Succeed(a.Certificate).Certificate
	}
	if k.TLS.Authority == nil {
		if err := e.storeAuthority(k.Cluster, *k.Authority); err != nil {
			return err
		}
	}
	k.Certificates = map[string]Certificate{}
	for _, b := range k.certified() {
		if own, has := left.own[b.Machine]; has && left.whole() == nil {
			k.Certificates[b.Machine] = own // the other servers do not trust the new authority yet
		} else if k.Certificates[b.Machine], err = k.certificateOf(e, b, was.Certificates, now); err != nil {
			return err
		}
	}
	return nil
}

// certificateOf returns the certificate that a server had, while it is good, or a new one. Its machine may have had another name.
func (k *KafkaArgs) certificateOf(e *Env, s *Server, had map[string]Certificate, now time.Time) (Certificate, error) {
	all := append([]Certificate{had[s.Machine]}, slices.Collect(maps.Values(had))...)
	serves := func(c Certificate) bool {
		return c.pair().Serves(k.signers(), s.Address, now) && c.pair().IssuedSince(e.Renew) && (k.Security == nil || c.pair().CheckClient(k.signers(), now) == nil)
	}
	if i := slices.IndexFunc(all, serves); i >= 0 {
		return all[i], nil
	}
	issued, err := k.Authority.pair().In(e.root()).IssueBroker(value(k.Chain), s.Address, k.Security != nil, now)
	return Certificate{issued.Certificate, issued.Key}, err
}

// signers returns the authorities by one of which the servers' certificates must be signed. One that was succeeded as its key is
// lost counts until they end.
func (k *KafkaArgs) signers() string {
	first := k.Authority.pair().First()
	if earlier := strings.TrimPrefix(k.Authority.Certificate, first); k.TLS.Authority == nil && certificate.IsOf(earlier, k.Cluster) {
		return k.Authority.Certificate
	}
	return first
}

// moving returns what running brokers have, as they first trust another authority, and get certificates of it in the next change.
func (k *KafkaArgs) moving(ctx context.Context, authority string) certificates {
	warn(ctx, "the brokers first trust "+authority+"; run ops up once more, and they get certificates that it has signed, without a restart. Have clients trust it before")
	return certificates{own: k.Certificates, authorities: []Certificate{{Certificate: k.Authority.Certificate}}}
}

// foreign has the cluster's certificates signed by an authority of somebody's own. left has those that running brokers keep until
// the next change.
func (k *KafkaArgs) foreign(ctx context.Context, e *Env, was *KafkaArgs) (left certificates, err error) {
	file := value(k.TLS.Authority)
	authority, chain, err := certificate.Foreign(e.root(), file, value(k.TLS.Sign))
	same := was.Authority != nil && was.Authority.pair().Kept() && was.TLS != nil && value(was.TLS.Authority) == file
	if same && certificate.Unavailable(err) { // a colleague has it: it is needed for new certificates alone
		k.Chain = was.Chain
		return left, nil
	}
	if err == nil {
		err = k.checkCA(authority.Certificate+chain, time.Now())
	}
	if err != nil {
		return left, fmt.Errorf("kafka.tls.authority: %w", err)
	}
	before := k.Authority
	k.Authority, k.Chain = &Certificate{authority.Certificate, authority.Key}, &chain
	switch {
	case before == nil || len(was.Certificates) == 0:
	case strings.HasPrefix(before.Certificate, authority.Certificate):
		k.Authority.Certificate = before.Certificate // with those that it succeeds
	default:
		left = was.moving(ctx, "the authority in "+file)
	}
	return left, nil
}

// root returns the project's directory; "" where there is none that ops has prepared.
func (e *Env) root() string {
	if e == nil || e.Runs == nil {
		return ""
	}
	return e.Runs.Root
}

// authorityFile holds a cluster's authority beside the other keys of the project. Clients trust it,
// so it stays as long as the cluster's data does, and not only as long as the state. It is ""
// where there is no project that ops has prepared.
func (e *Env) authorityFile(cluster string) string {
	if e == nil || e.Runs == nil || e.Runs.Root == "" || cluster == "" || strings.ContainsAny(cluster, `/\`) || strings.HasPrefix(cluster, ".") {
		return ""
	}
	return filepath.Join(e.Runs.Root, ".weir", cluster, "authority.pem")
}

// storedAuthority returns the authority of an earlier cluster with the same data, or nil if
// there is none.
func (e *Env) storedAuthority(cluster string) (*Certificate, error) {
	file := e.authorityFile(cluster)
	text, err := os.ReadFile(file)
	if file == "" || errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	stored := certificateIn(string(text))
	if err := stored.pair().Check(); err != nil {
		return nil, fmt.Errorf("%s, by whose authority clients know the brokers: %w; restore it, or remove it to have a new one, which all clients then need", file, err)
	}
	return &stored, nil
}

// storeAuthority writes the file, which only its owner reads, where it has another authority.
func (e *Env) storeAuthority(cluster string, c Certificate) error {
	file, text := e.authorityFile(cluster), c.PrivateKey+c.Certificate
	if is, err := os.ReadFile(file); file == "" || err == nil && string(is) == text {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	part, err := os.CreateTemp(filepath.Dir(file), "authority-") // which only its owner reads
	if err != nil {
		return err
	}
	_, err = part.WriteString(text)
	if err = errors.Join(err, part.Sync(), part.Close()); err == nil {
		err = os.Rename(part.Name(), file)
	}
	if err != nil {
		os.Remove(part.Name())
	}
	return err
}

// Delete removes the brokers. Their authority stays if their data does.
func (k *Kafka) Delete(ctx context.Context, req infer.DeleteRequest[KafkaState]) (infer.DeleteResponse, error) {
	res, err := k.lifecycle.Delete(ctx, req)
	if err == nil {
		err = k.env.parted(&req.State.KafkaArgs)
	}
	return res, err
}

// parted keeps the authority of brokers that are gone, or removes it with their data.
func (e *Env) parted(k *KafkaArgs) error {
	if k.Authority == nil {
		return nil
	}
	if !e.dataGoes(k) {
		if k.Authority.pair().Kept() {
			return nil
		}
		return e.storeAuthority(k.Cluster, *k.Authority)
	}
	if err := os.Remove(e.authorityFile(k.Cluster)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// replaced says that somebody asked for another authority than this one.
func (e *Env) replaced(authority *Certificate) bool {
	return e != nil && e.NewAuthority && !authority.pair().IssuedSince(e.Renew)
}

// certificates holds what machines have of a cluster whose certificates are in no state.
type certificates struct {
	// own has the servers' certificates, by machine.
	own map[string]Certificate
	// authorities lists those by which the servers know each other, the latest first. The machines have the key
	// of one, unless an earlier version of weir made the cluster.
	authorities []Certificate
}

// whole returns the latest authority whose key the machines have; nil if they have none.
func (c certificates) whole() *Certificate {
	for _, a := range c.authorities {
		if a.PrivateKey != "" && a.pair().Check() == nil {
			return &a
		}
	}
	return nil
}

// successionText says who needs the certificate of a new authority, and when.
func (c certificates) successionText() string {
	until := time.Time{}
	for _, own := range c.own {
		if at := own.pair().RenewedFrom(); until.IsZero() || at.Before(until) {
			until = at
		}
	}
	return "the key of the cluster's authority is lost, so that a new authority is added to the old one. All clients go on as they are. " +
		"Those with TLS or a password need a new ca.pem (ops certificate > ca.pem) before a broker is added, and by " + until.Format(time.DateOnly) + ", when the brokers' certificates are renewed"
}

// found asks the machines for their certificates. Those that cannot be reached are left out: what is done
// next reports them.
func (k *KafkaArgs) found(ctx context.Context, e *Env) (certificates, error) {
	spec, all := k.Spec(), certificates{own: map[string]Certificate{}}
	var mu sync.Mutex
	err := parallel.Each(k.certified(), func(s *Server) error {
		m := login.Machine{Runner: e.Fleet.Pool.On(s.Connection.host(s.Machine)), Config: spec.ConfigFile()}
		if !slices.ContainsFunc(k.Brokers, func(b KafkaBroker) bool { return b.Machine == s.Machine }) {
			m.Config = spec.ControllerFile()
		}
		f, err := m.Files(ctx)
		if _, unreachable := errors.AsType[*remote.ConnectError](err); unreachable || err == nil && !certificate.IsOf(f.Authority, k.Cluster) {
			return nil
		}
		mu.Lock()
		defer mu.Unlock()
		all.own[s.Machine] = certificateIn(f.Own)
		all.authorities = append(all.authorities, Certificate{f.Authority, f.AuthorityKey})
		return err
	})
	slices.SortFunc(all.authorities, func(a, b Certificate) int { // one that succeeds another has its certificate, too
		return cmp.Or(len(b.Certificate)-len(a.Certificate), cmp.Compare(a.Certificate, b.Certificate), cmp.Compare(b.PrivateKey, a.PrivateKey))
	})
	return all, err
}

// certificateIn reads a file with a key and its certificate.
func certificateIn(text string) Certificate {
	at := max(0, strings.Index(text, "-----BEGIN CERTIFICATE"))
	return Certificate{Certificate: text[at:], PrivateKey: text[:at]}
}

// authority returns the previous certificate authority, or the one in data that an earlier
// cluster left, or a new one.
func (e *Env) authority(cluster string, before *Certificate, issue func() (certificate.Pair, error)) (*Certificate, error) {
	if before == nil || e.replaced(before) {
		stored, err := e.storedAuthority(cluster)
		if err != nil || stored != nil && !e.replaced(stored) {
			return stored, err
		}
		made, err := issue()
		if err != nil {
			return nil, err
		}
		before = &Certificate{made.Certificate, made.Key}
	}
	return before, e.storeAuthority(cluster, *before)
}
