package store

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

const (
	// s3Timeout limits a request with its retries. It allows for a large segment at 100 kB/s.
	s3Timeout = 5 * time.Minute
	// s3ResponseTimeout limits the wait for a connection, and for the response to a request that has been sent.
	s3ResponseTimeout = 20 * time.Second
	s3Attempts        = 3
)

// ErrArchived means that S3 has an object, but must restore it before it can be read.
var ErrArchived = errors.New("is in an archive storage class")

// S3Options holds what an s3:// URL omits.
type S3Options struct {
	// Without an AccessKeyID or a Role, the credentials come from AWS's environment variables or shared credentials file.
	AccessKeyID, SecretAccessKey string
	Role                         *Role
	// Dial, if it is not nil, opens the connections.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

type s3 struct {
	client         minio.Core
	bucket, prefix string
}

// openS3 parses s3://BUCKET/PREFIX?endpoint=URL&region=NAME.
func openS3(location string, o S3Options) (*s3, error) {
	u, err := url.Parse(location)
	if err != nil || u.Scheme != "s3" || u.Host == "" || u.User != nil {
		return nil, errors.New("invalid location: expected s3://BUCKET/PREFIX or a directory")
	}
	for name := range u.Query() {
		if name != "endpoint" && name != "region" {
			return nil, fmt.Errorf("invalid location: unknown parameter %q; expected endpoint or region", name)
		}
	}
	endpoint, err := url.Parse(cmp.Or(u.Query().Get("endpoint"), "https://s3.amazonaws.com"))
	if err != nil || endpoint.Scheme != "https" && endpoint.Scheme != "http" {
		return nil, errors.New("invalid endpoint: expected https://HOST or http://HOST:PORT")
	}
	transport, err := minio.DefaultTransport(endpoint.Scheme == "https")
	if err != nil {
		return nil, err
	}
	transport.ResponseHeaderTimeout, transport.DialContext = s3ResponseTimeout, o.Dial
	if o.Dial == nil {
		transport.DialContext = (&net.Dialer{Timeout: s3ResponseTimeout}).DialContext
	}
	client, err := minio.New(endpoint.Host, &minio.Options{
		Creds: o.credentials(), Secure: endpoint.Scheme == "https", Region: u.Query().Get("region"), Transport: transport, MaxRetries: s3Attempts,
	})
	return &s3{minio.Core{Client: client}, u.Host, strings.Trim(u.Path, "/")}, err
}

func (o S3Options) credentials() *credentials.Credentials {
	if o.Role != nil {
		return credentials.New(&roleProvider{Role: *o.Role})
	}
	if o.AccessKeyID != "" {
		return credentials.NewStaticV4(o.AccessKeyID, o.SecretAccessKey, "")
	}
	return credentials.NewChainCredentials([]credentials.Provider{&credentials.EnvAWS{}, &credentials.FileAWSCredentials{}})
}

func (s *s3) Get(ctx context.Context, key string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, s3Timeout)
	defer cancel()
	body, info, _, err := s.client.GetObject(ctx, s.bucket, path.Join(s.prefix, key), minio.GetObjectOptions{})
	if minio.ToErrorResponse(err).Code == "InvalidObjectState" {
		err = fmt.Errorf("object %s %w", key, ErrArchived)
	}
	if err != nil {
		return nil, s.wrap("read from", err)
	}
	defer body.Close()
	data, err := readObject(body, info.Size)
	return data, s.wrap("read from", err)
}

func (s *s3) List(ctx context.Context, dir string) (names []string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, s3Timeout)
	defer cancel()
	for object := range s.client.ListObjectsIter(ctx, s.bucket, minio.ListObjectsOptions{Prefix: path.Join(s.prefix, dir) + "/"}) {
		if object.Err != nil {
			return nil, s.wrap("list", object.Err)
		}
		if names = append(names, path.Base(object.Key)); len(names) > MaxEntries {
			return nil, s.wrap("list", ErrTooLarge)
		}
	}
	return names, s.wrap("list", ctx.Err()) // a canceled listing ends without an error
}

func (s *s3) Create(ctx context.Context, key string, data []byte) error {
	ctx, cancel := context.WithTimeout(ctx, s3Timeout)
	defer cancel()
	o := minio.PutObjectOptions{DisableMultipart: true, SendContentMd5: true, DisableContentSha256: true}
	o.SetMatchETagExcept("*")
	_, err := s.client.Client.PutObject(ctx, s.bucket, path.Join(s.prefix, key), bytes.NewReader(data), int64(len(data)), o)
	return s.wrap("write to", err)
}

func (s *s3) Delete(ctx context.Context, key string) error {
	ctx, cancel := context.WithTimeout(ctx, s3Timeout)
	defer cancel()
	err := s.wrap("delete from", s.client.RemoveObject(ctx, s.bucket, path.Join(s.prefix, key), minio.RemoveObjectOptions{}))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func (s *s3) wrap(action string, err error) error {
	switch r := minio.ToErrorResponse(err); {
	case err == nil:
		return nil
	case r.Code == minio.NoSuchKey:
		err = fs.ErrNotExist
	case r.StatusCode == http.StatusPreconditionFailed:
		err = fs.ErrExist
	case r.Code == "RequestTimeTooSkewed": // also has status 403
		err = errors.New("this host's clock differs too much from the server's")
	case r.StatusCode == http.StatusForbidden:
		err = fmt.Errorf("%w: the credentials are wrong or lack a permission (%.100s)", fs.ErrPermission, r.Code)
	}
	return fmt.Errorf("%s S3 bucket %s: %w", action, s.bucket, err)
}
