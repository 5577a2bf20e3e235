package reset

import (
	"context"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"fmt"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/adminapi"
)

// password is a SCRAM credential as Kafka accepts it. Hashing takes milliseconds for each user, so it is done once.
type password struct {
	Credential   credential
	Iterations   int32
	Salt, Salted []byte
}

// hashPasswords omits the credentials whose password is unknown, which no test can use.
func hashPasswords(users map[credential]int32, passwords map[string]string) (all []password, err error) {
	for c, iterations := range users {
		text, known := passwords[c.User]
		if !known {
			continue
		}
		hash := sha512.New
		if sarama.ScramMechanismType(c.Mechanism) == sarama.SCRAM_MECHANISM_SHA_256 {
			hash = sha256.New
		}
		p := password{Credential: c, Iterations: iterations, Salt: []byte(rand.Text())}
		if p.Salted, err = pbkdf2.Key(hash, text, p.Salt, int(iterations), hash().Size()); err != nil {
			return nil, err
		}
		all = append(all, p)
	}
	return all, nil
}

func (c cluster) setPasswords(ctx context.Context, all []password) error {
	request := &kmsg.AlterUserSCRAMCredentialsRequest{}
	for _, p := range all {
		request.Upsertions = append(request.Upsertions, kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
			Name: p.Credential.User, Mechanism: p.Credential.Mechanism,
			Iterations: p.Iterations, Salt: p.Salt, SaltedPassword: p.Salted,
		})
	}
	return c.alterUsers(ctx, request)
}

// removeUsers sends a request for each mechanism, because Kafka rejects one that names a user twice.
func (c cluster) removeUsers(ctx context.Context, want, got map[credential]int32) error {
	byMechanism := map[int8][]kmsg.AlterUserSCRAMCredentialsRequestDeletion{}
	for found := range got {
		if _, declared := want[found]; !declared {
			deletion := kmsg.AlterUserSCRAMCredentialsRequestDeletion{Name: found.User, Mechanism: found.Mechanism}
			byMechanism[found.Mechanism] = append(byMechanism[found.Mechanism], deletion)
		}
	}
	for _, deletions := range byMechanism {
		if err := c.alterUsers(ctx, &kmsg.AlterUserSCRAMCredentialsRequest{Deletions: deletions}); err != nil {
			return err
		}
	}
	return nil
}

func (c cluster) alterUsers(ctx context.Context, request *kmsg.AlterUserSCRAMCredentialsRequest) error {
	if len(request.Upsertions)+len(request.Deletions) == 0 {
		return nil
	}
	controller, err := c.controller(ctx)
	if err != nil {
		return err
	}
	r, err := adminapi.Call[*kmsg.AlterUserSCRAMCredentialsResponse](ctx, c.access, controller, request)
	for i := 0; err == nil && i < len(r.Results); i++ {
		err = adminapi.ResponseError(r.Results[i].ErrorCode, r.Results[i].ErrorMessage)
	}
	if err != nil {
		return fmt.Errorf("restore the users: %w", err)
	}
	return nil
}
