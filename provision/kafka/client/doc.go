// Package client groups the packages that talk to Kafka's nodes. Package rawrequest sends requests on a connection that the
// caller has opened. Package adminapi opens connections, and has a function for each admin request. Package login provides
// the credentials of a secured cluster, and registry replaces the admin requests that Kafka 0.8 does not have.
// [weir/provision/kafka/cluster.Admin] combines them, and package adminpool shares one for each declared cluster.
// Package idle keeps their connections open between requests.
//
// Choose a client by the task:
//
//   - To observe the cluster, or to change topics, settings, users or voters, use cluster.Admin. Evaluate its View, not a
//     metadata response.
//   - To do so from a command, use opsconn.Session: View for a quick read and Read for its unknown parts, Admin for changes,
//     and Query for one broker. If IsClient is true, report a denial with adminapi.MissingPermission.
//   - To act with an application's credentials, read them with clientconfig, and connect with appclient.
//   - To add an admin request, write a function in adminapi. adminapi.Call sends a request that sarama does not support.
//     Add the request to the simulator's model too.
//   - To fetch one response of records, or offsets, use rawrequest.Fetch, rawrequest.Offsets and rawrequest.Committed.
//   - To read groups and their lag, use jobs/groups, or Session.Groups in a command.
//   - To read a partition continuously, use jobs/fetch, or ops/internal/topics/records in a command.
//   - To connect from a job, use jobs/kafkaclient. Only backups use jobs/backup/client, which addresses topics by ID.
//
// This package is not part of weir's public API.
package client
