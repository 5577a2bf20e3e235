package adapter

import (
	"context"
	"errors"
	"fmt"
	"io"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/provision/message/hint"
)

// repeatedHint returns an error whose text has one hint twice, followed by more text, and the expected message.
func repeatedHint() (want string, err error) {
	down := func(name string) error { return hint.Wrap(fmt.Errorf("%s: %w", name, io.EOF), "run `ops up`") }
	return "a: EOF\nb: EOF; no changes were made\nhint: run `ops up`", fmt.Errorf("%w; no changes were made", errors.Join(down("a"), down("b")))
}

func returning[Req, Res any](err error) func(context.Context, Req) (Res, error) {
	return func(context.Context, Req) (res Res, _ error) { return res, err }
}

func TestWithHintsLast_FormatsErrorsOfAllRequests(t *testing.T) {
	want, cause := repeatedHint()
	for _, cause := range []error{cause, nil} {
		provider := WithHintsLast(p.Provider{
			Check: returning[p.CheckRequest, p.CheckResponse](cause), Diff: returning[p.DiffRequest, p.DiffResponse](cause),
			Create: returning[p.CreateRequest, p.CreateResponse](cause), Update: returning[p.UpdateRequest, p.UpdateResponse](cause),
			Read: returning[p.ReadRequest, p.ReadResponse](cause), Delete: func(context.Context, p.DeleteRequest) error { return cause },
		})
		ctx := t.Context()
		got := map[string]error{"Delete": provider.Delete(ctx, p.DeleteRequest{})}
		_, got["Check"] = provider.Check(ctx, p.CheckRequest{})
		_, got["Diff"] = provider.Diff(ctx, p.DiffRequest{})
		_, got["Create"] = provider.Create(ctx, p.CreateRequest{})
		_, got["Read"] = provider.Read(ctx, p.ReadRequest{})
		_, got["Update"] = provider.Update(ctx, p.UpdateRequest{})
		for request, err := range got {
			if !errors.Is(err, cause) || err != nil && err.Error() != want {
				t.Errorf("%s: got %q for the cause %q, want the hint last and once", request, err, cause)
			}
		}
	}
}
