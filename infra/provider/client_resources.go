package provider

import (
	"context"
	"fmt"
	"strings"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/provision/kafka/client/appclient"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

const (
	clusterIDKey = "clusterId"
	destroyHint  = "pulumi destroy uses the last update's credentials unless you pass --run-program"
)

// usesClient reports whether a resource is a topic or a user that the provider manages with its [Config].
func usesClient(urn resource.URN, properties property.Map) bool {
	kind := update.KindOf(urn)
	return (kind == topicKind || kind == userKind) && listsNoBrokers(properties)
}

func listsNoBrokers(properties property.Map) bool {
	brokers := properties.Get("brokers")
	return brokers.IsNull() || (brokers.IsArray() && brokers.AsArray().Len() == 0)
}

// noun names the type of the request's resource in a message.
func noun(ctx context.Context) string {
	if urn := update.URN(ctx); urn != "" {
		return strings.ToLower(string(update.KindOf(urn)))
	}
	return "resource"
}

// clientIn returns the configured client, if it is connected to the cluster that a state records. clusterID can be
// empty.
func (e *Env) clientIn(ctx context.Context, clusterID string) (*appclient.Client, error) {
	client, err := e.client.get(ctx)
	if err != nil || clusterID == "" || clusterID == client.ClusterID {
		return client, err
	}
	err = fmt.Errorf("the %s is in cluster %s, but the provider connects to cluster %s",
		noun(ctx), clusterID, remote.Plain(client.ClusterID))
	return nil, hint.Wrap(err, "correct the provider's configuration; to forget the %s without deleting it, "+
		"run: pulumi state delete %s", noun(ctx), remote.Quote(string(update.URN(ctx))))
}

// diffInCluster fails if the program's credentials are rejected, or lead to another cluster, which can have an object
// with the same name. An unreachable cluster and a permission that mayRead finds missing do not fail the diff, because
// the same update may start the brokers or grant it.
func (e *Env) diffInCluster(
	ctx context.Context, req p.DiffRequest, compare update.Diff, mayRead func(*appclient.Client) error,
) (p.DiffResponse, error) {
	res, err := compare(ctx, req)
	if err != nil || !listsNoBrokers(req.Inputs) {
		return res, err
	}
	client, err := e.clientIn(ctx, adapter.TextAt(req.State, clusterIDKey))
	if err != nil && !isUnreachable(err) {
		return res, err
	}
	if err == nil {
		err = mayRead(client)
	}
	if err != nil {
		recorder.Warn(ctx, fmt.Sprintf("%s %s was not compared with the cluster: %s",
			noun(ctx), adapter.TextAt(req.State, "name"), hint.Message(err)))
		res.HasChanges = res.HasChanges || !isUnreachable(err) // the update checks again
	}
	return res, nil
}

// skipRefresh returns the value of the input unreachable for a refresh that could not read its object. That is no
// error, because a refresh has the previous credentials, which a rotation revokes. The input then differs from the
// program's, so that a drift check does not pass, and an update applies the declaration with the current credentials.
func skipRefresh(ctx context.Context, err error) *string {
	cause, _ := hint.Split(hint.Message(err))
	recorder.Warn(ctx, "the "+noun(ctx)+" was not refreshed with the last update's credentials: "+cause)
	return &cause
}

// skipsUpdate reports whether an update that failed to connect with err can leave its resource as it is. The diff has
// warned.
func skipsUpdate(err error, preview, unchanged bool) bool {
	return unchanged && (preview || isUnreachable(err))
}
