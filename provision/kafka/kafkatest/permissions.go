package kafkatest

import (
	"errors"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/kafka/access"
)

// ShopTopics lists the topics that [User.AssertShopPermissions] uses.
var ShopTopics = []string{"orders", "orders.old", "prices", "prices.eu", "prices.secret"}

// ShopPermissions returns the permissions that [User.AssertShopPermissions] expects.
func ShopPermissions() access.Permissions {
	return access.Permissions{
		Write: []string{"orders"}, Read: []string{"prices.*"}, Groups: []string{"shop.*"},
		Rules: []access.Rules{{Deny: []string{access.Read}, Topics: []string{"prices.secret"}}, {Allow: []string{access.Write}, TransactionalIDs: []string{"shop"}}},
	}
}

// AssertShopPermissions checks that a user with [ShopPermissions] can perform the allowed operations and is denied
// similar ones.
func (u User) AssertShopPermissions(t *testing.T) {
	t.Helper()
	for _, try := range []struct {
		name string
		err  error
		want error
	}{
		{"write", u.Write("orders"), nil},
		{"read by prefix", u.Read("prices.eu"), nil},
		{"allowed group", u.Join("shop.a", "prices.eu"), nil},
		{"allowed transactional id", u.Transact("shop"), nil},
		{"read a write-only topic", u.Read("orders"), sarama.ErrTopicAuthorizationFailed},
		{"write a read-only topic", u.Write("prices.eu"), sarama.ErrTopicAuthorizationFailed},
		{"topic outside the allowed prefix", u.Read("prices"), sarama.ErrTopicAuthorizationFailed},
		{"topic that extends an allowed name", u.Write("orders.old"), sarama.ErrTopicAuthorizationFailed},
		{"deny overrides allow", u.Read("prices.secret"), sarama.ErrTopicAuthorizationFailed},
		{"unauthorized group", u.Join("billing", "prices.eu"), sarama.ErrGroupAuthorizationFailed},
		{"unauthorized transactional id", u.Transact("shop2"), sarama.ErrTransactionalIDAuthorizationFailed},
	} {
		if !errors.Is(try.err, try.want) {
			t.Errorf("%s: got %v, want %v", try.name, try.err, try.want)
		}
	}
}
