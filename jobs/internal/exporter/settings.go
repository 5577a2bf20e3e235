package exporter

import (
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"weir/jobs/internal/program"
	"weir/jobs/kafkaclient"
)

// Settings holds the exporter's command-line settings.
type Settings struct {
	// Brokers lists the declared brokers.
	Brokers []Server
	// Members lists the metadata quorum: ZooKeeper servers by address, or controllers by node ID.
	Members []Server
	// TLSPorts lists the brokers' ports on which their certificates are checked.
	TLSPorts []int
	// CertificateUsers lists the users whose client certificates are reported.
	CertificateUsers []string
	Interval         time.Duration
	// Sources holds the host:port addresses of other components, by the name of their flag.
	Sources        map[string]string
	MetricsAddress string
	Version        kafkaclient.Version
}

// Server is a declared broker or quorum member.
type Server struct {
	// Machine is the name of the server's machine. Is holds its host:port address or its node ID.
	Machine, Is string
}

func (s Server) String() string { return s.Machine + "=" + s.Is }

func (s *Settings) flags(f *program.Flags) (check func() error) {
	var brokers, members, version string
	f.StringVar(&brokers, "brokers", "", "brokers to monitor, as `machine=host:port,...`")
	f.StringVar(&members, "members", "", "metadata quorum members, as `machine=host:port,...` for ZooKeeper servers or machine=ID,... for controllers")
	f.StringVar(&version, "kafka-version", "", "Kafka `version` of the brokers, such as 0.8.2.1; only required before 0.10")
	f.Func("tls-port", "broker TLS `port` on which to check certificates; can be repeated, and 0 is ignored", func(text string) error {
		port, err := strconv.Atoi(text)
		if port != 0 {
			s.TLSPorts = append(s.TLSPorts, port)
		}
		return err
	})
	f.Func("certificate-users", "report the expiry of the client certificates of these `users`, separated by commas", func(list string) error {
		s.CertificateUsers = strings.Split(list, ",")
		return nil
	})
	s.Sources = map[string]string{}
	for _, one := range sources() {
		f.Func(one.Flag, one.Usage, func(address string) error {
			s.Sources[one.Flag] = address
			return nil
		})
	}
	f.DurationVar(&s.Interval, "interval", 30*time.Second, "how often to poll the cluster")
	f.StringVar(&s.MetricsAddress, "metrics-address", "127.0.0.1:9393", "serve /metrics and /healthy on `host:port`")
	return func() (err error) {
		if s.Brokers, err = servers(brokers); err != nil || len(s.Brokers) == 0 {
			return errors.Join(errors.New("invalid --brokers: expected a comma-separated list of machine=host:port"), err)
		}
		for _, b := range s.Brokers {
			if _, _, err := net.SplitHostPort(b.Is); err != nil {
				return fmt.Errorf("invalid --brokers: %w", err)
			}
		}
		if s.Members, err = servers(members); err != nil {
			return fmt.Errorf("invalid --members: %w", err)
		}
		if s.Interval < time.Second {
			return fmt.Errorf("invalid --interval %s: must be at least 1s", s.Interval)
		}
		s.Version, err = kafkaclient.ParseVersion(version)
		return err
	}
}

func servers(list string) (all []Server, err error) {
	for one := range strings.SplitSeq(list, ",") {
		if one == "" {
			continue
		}
		machine, is, ok := strings.Cut(one, "=")
		if !ok || machine == "" || is == "" {
			return nil, fmt.Errorf("expected machine=host:port, got %q", one)
		}
		all = append(all, Server{machine, is})
	}
	return all, nil
}
