package stacks

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"weir/ops/internal/access/issued"
	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/drive/state"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/up"
	"weir/provision/inventory"
	"weir/provision/kafka/access"
	"weir/provision/kafka/security/certificate"
	"weir/provision/message/hint"
)

// rotateCA runs the up that takes a CA rotation to a phase. Repeating it resumes an interrupted step.
func (a commands) rotateCA(ctx context.Context, to certificate.Phase, yes bool) error {
	cluster, err := a.clusterWithCA(ctx)
	if err != nil {
		return err
	}
	s, err := a.Open(ctx)
	if err != nil {
		return err
	}
	if s.Config.Kafka == nil || s.Config.Kafka.TLS == nil {
		return exit.Usage(errors.New("there is no CA to rotate because kafka.tls is not set in the stack file"))
	}
	current := s.State().CARotation(cluster, a.StackOption())
	if err := state.CheckRotationStep(current, to, s.Config.Kafka.TLS.Authority, a.StackOption()); err != nil {
		return exit.Usage(err)
	}
	if to == certificate.Dropped {
		a.warnOfOldCertificates(ctx)
	}
	if resumes := current != nil && current.Phase == to; !resumes && !yes {
		if err := a.confirmClients(to); err != nil {
			return err
		}
	}
	if err := up.With(ctx, a.App, yes, func(o *drive.Options) { o.CAPhase = to }); err != nil {
		return err
	}
	if to != certificate.Dropped && slices.ContainsFunc(cluster.Users, func(u inventory.User) bool { return u.Method() == access.MTLS }) {
		a.Console.Note("the last step of the rotation invalidates the client certificates of the old CA; list them with `ops user certificates`, and replace each with `ops user credentials USER`")
	}
	if to == certificate.Dropped {
		a.Console.Note("the CA rotation is complete; to remove the old CA from the clients too, give them the output of `ops certificate" + a.StackOption() + " > ca.pem`")
	}
	return nil
}

// warnOfOldCertificates names the issued client certificates that stop working with the old CA. A failure does not prevent the
// step, because the CA's key may have been exposed.
func (a commands) warnOfOldCertificates(ctx context.Context) {
	err := a.WithSession(ctx, app.ReadTimeout, func(ctx context.Context, s *opsconn.Session) error {
		if !s.Cluster.Kafka.Closed() {
			return nil
		}
		all, err := issued.List(ctx, s, a.Console.Now())
		for _, c := range all {
			if c.Status == issued.OldCA && c.Current() {
				a.Console.Warn(fmt.Sprintf("certificate %s of user %s stops working in this step, and has not been replaced; replace it with `ops user credentials %[2]s`", c.Serial, c.User))
			}
		}
		return err
	})
	if err != nil {
		a.Console.Warn(err.Error())
	}
}

// confirmClients has the user confirm that the clients are ready for a phase, which weir cannot check.
func (a commands) confirmClients(to certificate.Phase) error {
	var consequence, question string
	switch to {
	case certificate.Reissued:
		consequence, question = "clients that trust only the old CA can no longer connect", "Does every client have the new CA bundle?"
	case certificate.Dropped:
		consequence, question = "client certificates signed by the old CA are rejected", "Have all client certificates been replaced?"
	default:
		return nil
	}
	if !a.Console.Interactive {
		return exit.Usage(hint.Wrap(fmt.Errorf("confirmation is required: after this step, %s", consequence),
			"once the clients are ready, repeat the command with --yes"))
	}
	a.Console.Note("after this step, " + consequence)
	confirmed, err := a.Console.Confirm(question)
	if err == nil && !confirmed {
		return app.ErrNothingChanged
	}
	return err
}
