package appclient

import (
	"context"
	"errors"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/remote/parallel"
)

// lastClusterOperations is the last version of the metadata request that reports the operations on the cluster.
const lastClusterOperations = 10

// metadata sends a request to the first broker that responds.
func (c *Client) metadata(ctx context.Context, request sarama.MetadataRequest) (*sarama.MetadataResponse, error) {
	resp, errs := parallel.First(c.brokers, func(address string) (*sarama.MetadataResponse, error) {
		send := func(b *sarama.Broker) (*sarama.MetadataResponse, error) { return b.GetMetadata(new(request)) }
		return adminapi.WithConn(ctx, c.Access().Config(ctx), address, send)
	})
	return resp, errors.Join(errs...)
}

// RequireOnCluster is like [RequireOnTopic] for the cluster. It queries a broker again only if a permission was
// missing.
func (c *Client) RequireOnCluster(ctx context.Context, operations ...string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	missing := func() []string {
		return slices.DeleteFunc(slices.Clone(operations), func(operation string) bool {
			return c.onCluster < 0 || Includes(c.onCluster, operation) // a broker need not report them
		})
	}
	if len(missing()) == 0 {
		return nil
	}
	resp, err := c.metadata(ctx, sarama.MetadataRequest{
		Version: lastClusterOperations, Topics: []string{adminapi.NoTopic}, IncludeClusterAuthorizedOperations: true,
	})
	if err != nil {
		return err
	}
	c.onCluster = resp.ClusterAuthorizedOperations
	if len(missing()) > 0 {
		return adminapi.MissingPermission("the cluster", missing()...)
	}
	return nil
}

// UserAccess describes the checks that a client can make for the users that it manages.
type UserAccess struct {
	// Mechanisms lists the SCRAM mechanisms of the client's listener. It is empty if that listener does not use SASL.
	Mechanisms []string
	// ReadsCertificates is true if the cluster has a list of issued certificates, and the client may read it.
	ReadsCertificates bool
}

// UserAccess queries a broker on the first call.
func (c *Client) UserAccess(ctx context.Context) (UserAccess, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.userAccess != nil {
		return *c.userAccess, nil
	}
	request := sarama.NewMetadataRequest(c.Access().Version, []string{access.CertificatesTopic})
	request.IncludeTopicAuthorizedOperations = true
	resp, err := c.metadata(ctx, *request)
	if err != nil {
		return UserAccess{}, err
	}
	found := UserAccess{ReadsCertificates: slices.ContainsFunc(resp.Topics, func(t *sarama.TopicMetadata) bool {
		return t.Err == sarama.ErrNoError && Includes(t.TopicAuthorizedOperations, access.Read)
	})}
	if found.Mechanisms, err = c.scramMechanisms(ctx); err != nil {
		return UserAccess{}, err
	}
	c.userAccess = &found
	return found, nil
}

func (c *Client) scramMechanisms(ctx context.Context) ([]string, error) {
	own := c.identity.Password.Mechanism
	if own == "" {
		return nil, nil
	}
	anonymous := c.Access()
	anonymous.Dialer = c.dialerAs(adminapi.Login{})
	enabled, errs := parallel.First(c.brokers, func(address string) ([]string, error) {
		return anonymous.Mechanisms(ctx, address, own)
	})
	isDisabled := func(mechanism string) bool { return !slices.Contains(enabled, mechanism) }
	return slices.DeleteFunc(access.Mechanisms(), isDisabled), errors.Join(errs...)
}

func (c *Client) dialerAs(l adminapi.Login) Dialer {
	id := c.identity
	id.Password = l
	return Dialer{id}
}

// LogIn tests another user's password on the client's listener. A rejection matches [adminapi.ErrWrongPassword].
func (c *Client) LogIn(ctx context.Context, address string, l adminapi.Login) error {
	conn, err := c.dialerAs(l).DialContext(ctx, "tcp", address)
	if err == nil {
		_ = conn.Close() // the password is valid even if the broker has disconnected
	}
	return err
}
