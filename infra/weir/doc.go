// Manage Kafka clusters on your own Linux machines over SSH.
package weir
