package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
)

// ErrNoAuthorizer is returned when the cluster has no authorizer, so that it has no ACLs and allows every
// request.
var ErrNoAuthorizer = errors.New("the cluster is unauthenticated and has no ACLs; set kafka.security in the stack file to secure it")

// Rules returns the ACLs of a principal, or of all principals if principal is "".
func (a *Admin) Rules(ctx context.Context, principal string) ([]access.Rule, error) {
	return query(ctx, a, "describing ACLs", func(client sarama.Client, _ sarama.ClusterAdmin) ([]access.Rule, error) {
		b, err := client.Controller()
		if err != nil {
			return nil, err
		}
		return describeACLs(b, principal)
	})
}

// describeACLs returns the ACLs that broker b is currently enforcing.
func describeACLs(b *sarama.Broker, principal string) ([]access.Rule, error) {
	filter := sarama.AclFilter{
		ResourceType: sarama.AclResourceAny, ResourcePatternTypeFilter: sarama.AclPatternAny,
		Operation: sarama.AclOperationAny, PermissionType: sarama.AclPermissionAny,
	}
	if principal != "" {
		filter.Principal = &principal
	}
	resp, err := b.DescribeAcls(&sarama.DescribeAclsRequest{Version: aclVersion, AclFilter: filter})
	if err == nil {
		err = responseError(resp.Err, resp.ErrMsg)
	}
	if err != nil {
		return nil, err
	}
	var rules []access.Rule
	for _, on := range resp.ResourceAcls {
		for _, rule := range on.Acls {
			rules = append(rules, access.Rule{Principal: rule.Principal, ACL: access.ACL{
				Resource: access.ResourceOf(int(on.ResourceType)), Name: on.ResourceName, Prefix: on.ResourcePatternType == sarama.AclPatternPrefixed,
				Operation: access.OperationOf(int(rule.Operation)), Deny: rule.PermissionType == sarama.AclPermissionDeny, Host: rule.Host,
			}})
		}
	}
	slices.SortFunc(rules, func(a, b access.Rule) int {
		return cmp.Or(cmp.Compare(a.Principal, b.Principal), access.Compare(a.ACL, b.ACL))
	})
	return rules, nil
}

// aclVersion is the ACL request version, chosen because KRaft clusters support it.
const aclVersion = 2

// responseError converts a response's error code and message to an error. It returns nil on success.
func responseError(code sarama.KError, message *string) error {
	if code == sarama.ErrSecurityDisabled {
		return ErrNoAuthorizer
	}
	return adminapi.ResponseError(code, message)
}

// ChangeRules creates or deletes ACLs of a principal. It is idempotent.
func (a *Admin) ChangeRules(ctx context.Context, principal string, batch access.Batch) error {
	return a.change(ctx, "updating the ACLs of "+principal, func(client sarama.Client, _ sarama.ClusterAdmin) error {
		b, err := client.Controller()
		if err != nil {
			return err
		}
		if batch.Delete {
			rules := make([]access.Rule, len(batch.ACLs))
			for i, acl := range batch.ACLs {
				rules[i] = access.Rule{Principal: principal, ACL: acl}
			}
			return deleteRules(b, rules)
		}
		return createRules(b, principal, batch.ACLs)
	})
}

// maxACLsPerRequest stays below the 10,000 records that a controller writes for one request.
const maxACLsPerRequest = 5000

// DeleteRules deletes ACLs of any principals, in as few requests as possible. It is idempotent.
func (a *Admin) DeleteRules(ctx context.Context, rules []access.Rule) error {
	return a.change(ctx, "deleting ACLs", func(client sarama.Client, _ sarama.ClusterAdmin) error {
		b, err := client.Controller()
		for chunk := range slices.Chunk(rules, maxACLsPerRequest) {
			if err == nil {
				err = deleteRules(b, chunk)
			}
		}
		return err
	})
}

func createRules(b *sarama.Broker, principal string, acls []access.ACL) error {
	request := &sarama.CreateAclsRequest{Version: aclVersion}
	for _, acl := range acls {
		request.AclCreations = append(request.AclCreations, &sarama.AclCreation{
			Resource: sarama.Resource{ResourceType: sarama.AclResourceType(access.ResourceCode(acl.Resource)), ResourceName: acl.Name, ResourcePatternType: pattern(acl)},
			Acl:      sarama.Acl{Principal: principal, Host: acl.Host, Operation: sarama.AclOperation(access.OperationCode(acl.Operation)), PermissionType: permission(acl)},
		})
	}
	resp, err := b.CreateAcls(request)
	if err != nil {
		return err
	}
	var errs []error
	for i, created := range resp.AclCreationResponses {
		if err := responseError(created.Err, created.ErrMsg); err != nil && i < len(acls) {
			errs = append(errs, fmt.Errorf("%s: %w", acls[i], err))
		}
	}
	return errors.Join(errs...)
}

func deleteRules(b *sarama.Broker, rules []access.Rule) error {
	request := &sarama.DeleteAclsRequest{Version: aclVersion}
	for _, rule := range rules {
		principal, acl := rule.Principal, rule.ACL
		request.Filters = append(request.Filters, &sarama.AclFilter{
			ResourceType: sarama.AclResourceType(access.ResourceCode(acl.Resource)), ResourceName: &acl.Name, ResourcePatternTypeFilter: pattern(acl),
			Principal: &principal, Host: &acl.Host, Operation: sarama.AclOperation(access.OperationCode(acl.Operation)), PermissionType: permission(acl),
		})
	}
	resp, err := b.DeleteAcls(request)
	if err != nil {
		return err
	}
	var errs []error
	for i, deleted := range resp.FilterResponses {
		err := responseError(deleted.Err, deleted.ErrMsg)
		for _, match := range deleted.MatchingAcls {
			err = errors.Join(err, responseError(match.Err, match.ErrMsg))
		}
		if err != nil && i < len(rules) {
			errs = append(errs, fmt.Errorf("%s: %w", rules[i], err))
		}
	}
	return errors.Join(errs...)
}

func pattern(acl access.ACL) sarama.AclResourcePatternType {
	if acl.Prefix {
		return sarama.AclPatternPrefixed
	}
	return sarama.AclPatternLiteral
}

func permission(acl access.ACL) sarama.AclPermissionType {
	if acl.Deny {
		return sarama.AclPermissionDeny
	}
	return sarama.AclPermissionAllow
}

// CheckACLsPropagated queries every broker for the principal's ACLs, and returns an error if any broker is
// still missing one of want. Brokers apply ACL changes asynchronously.
func (a *Admin) CheckACLsPropagated(ctx context.Context, principal string, want []access.ACL) error {
	return a.checkRules(ctx, principal, func(id int32, rules []access.Rule) error {
		for _, acl := range want {
			if !slices.Contains(rules, access.Rule{Principal: principal, ACL: acl}) {
				return fmt.Errorf("broker %d has not yet applied the ACL for %s (%s)", id, principal, acl)
			}
		}
		return nil
	})
}

// CheckNoACLs queries every broker, and returns an error if one still has an ACL.
func (a *Admin) CheckNoACLs(ctx context.Context) error {
	return a.checkRules(ctx, "", func(id int32, rules []access.Rule) error {
		if len(rules) > 0 {
			return fmt.Errorf("broker %d still has an ACL for %s (%s)", id, rules[0].Principal, rules[0].ACL)
		}
		return nil
	})
}

// checkRules calls check with the ACLs that each broker has for a principal, or for all principals if it is "".
func (a *Admin) checkRules(ctx context.Context, principal string, check func(broker int32, rules []access.Rule) error) error {
	view, err := a.View(ctx)
	if err != nil {
		return err
	}
	describe := func(_ int32, b *sarama.Broker) ([]access.Rule, error) { return describeACLs(b, principal) }
	rules, failed := adminapi.QueryAll(ctx, a.access.Config(ctx), view.Brokers, describe)
	for _, id := range slices.Sorted(maps.Keys(view.Brokers)) {
		if err := failed[id]; err != nil {
			return fmt.Errorf("broker %d: %w", id, err)
		}
		if err := check(id, rules[id]); err != nil {
			return err
		}
	}
	return nil
}
