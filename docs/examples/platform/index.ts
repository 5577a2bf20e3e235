import * as weir from "pulumi-weir";

// Three containers stand in for your provider's VMs.
const vms = [1, 2, 3].map(n => new weir.Machine(`vm${n}`, {
    stack: "platform", machine: `vm${n}`, keysDir: `${process.cwd()}/keys`,
    subnet: "172.30.132.0/24", address: `172.30.132.1${n}`,
}, { protect: true }));

const cluster = new weir.Cluster("events", {
    machines: vms.map((vm, i) => ({ name: `kafka-${i + 1}`, address: vm.ipAddress, instanceId: vm.instanceId, hostKey: vm.hostKey })),
    ssh: { privateKeyFile: vms[0].privateKeyFile },
    kafka: { version: "4.4.0", mode: "kraft", heap: "320m", tls: {}, security: {} },
    users: {
        shop: { groups: ["shop.*"], acls: [{ allow: ["All"], topics: ["shop.*"] }] },
    },
});

export const bootstrapServers = cluster.bootstrapServers;
export const caCertificate = cluster.caCertificate;
export const username = "shop";
export const password = cluster.users[username].password;
export const saslMechanism = cluster.users[username].mechanism;
