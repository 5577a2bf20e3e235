package store

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

const (
	// MetadataEndpoint is the URL of EC2's instance metadata service.
	MetadataEndpoint = credentials.DefaultIAMRoleEndpoint
	// roleTimeout allows for three requests through an SSH tunnel.
	roleTimeout = 15 * time.Second
	// renewBefore is below the five minutes by which EC2 provides new credentials before the old ones expire.
	renewBefore      = 4 * time.Minute
	maxMetadataBytes = 64 << 10
)

// Role locates the metadata service that has the credentials of a machine's IAM role. Both fields are required.
type Role struct {
	Endpoint string
	// Dial connects from that machine.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// roleProvider uses IMDSv2. minio's provider prefers the identities in this process's environment, which in ops are not the
// machine's, and falls back to IMDSv1 if a tunnel takes more than a second.
type roleProvider struct {
	Role
	credentials.Expiry
}

func (p *roleProvider) Retrieve() (credentials.Value, error) {
	return p.RetrieveWithCredContext(&credentials.CredContext{})
}

func (p *roleProvider) RetrieveWithCredContext(c *credentials.CredContext) (credentials.Value, error) {
	ctx, cancel := context.WithTimeout(cmp.Or(c.Context, context.Background()), roleTimeout)
	defer cancel()
	v, err := p.fetch(ctx)
	if errors.Is(err, fs.ErrNotExist) { // such as the SSH key of a tunnel, which must not look like a missing object
		err = errors.New(err.Error())
	}
	if err != nil {
		return v, fmt.Errorf("get the credentials of the machine's IAM role: %w", err)
	}
	p.SetExpiration(v.Expiration, renewBefore)
	return v, nil
}

func (r Role) fetch(ctx context.Context) (none credentials.Value, _ error) {
	token, err := r.request(ctx, http.MethodPut, credentials.TokenPath, credentials.TokenRequestTTLHeader, "60")
	if err != nil {
		return none, err
	}
	name, err := r.request(ctx, http.MethodGet, credentials.DefaultIAMSecurityCredsPath, credentials.TokenRequestHeader, token)
	if err != nil {
		return none, fmt.Errorf("%w; check that the instance has an instance profile", err)
	}
	text, err := r.request(ctx, http.MethodGet, credentials.DefaultIAMSecurityCredsPath+url.PathEscape(name), credentials.TokenRequestHeader, token)
	if err != nil {
		return none, err
	}
	return parseRoleCredentials(text)
}

func parseRoleCredentials(text string) (none credentials.Value, _ error) {
	var c struct {
		Code, AccessKeyID, SecretAccessKey, Token string
		Expiration                                time.Time
	}
	if json.Unmarshal([]byte(text), &c) != nil {
		return none, errors.New("the metadata service sent an invalid response")
	} else if c.AccessKeyID == "" || c.SecretAccessKey == "" {
		return none, fmt.Errorf("the metadata service has no credentials (%.100q)", c.Code)
	}
	return credentials.Value{
		AccessKeyID: c.AccessKeyID, SecretAccessKey: c.SecretAccessKey, SessionToken: c.Token, Expiration: c.Expiration, SignerType: credentials.SignatureV4,
	}, nil
}

// request uses no proxy, and follows no redirect.
func (r Role) request(ctx context.Context, method, path, header, value string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, method, r.Endpoint+path, nil)
	if err != nil {
		return "", err
	}
	request.Header.Set(header, value)
	response, err := (&http.Transport{DialContext: r.Dial, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("the metadata service responded with status %d", response.StatusCode)
	}
	body, err := io.ReadAll(io.LimitReader(response.Body, maxMetadataBytes))
	return strings.TrimSpace(string(body)), err
}
