// This program has only been checked with the type checker and Pulumi's mocks. It has never run against a cloud.
// Set hcloud:token, and sshSource to the network from which Pulumi connects, such as 203.0.113.7/32.
import * as hcloud from "@pulumi/hcloud";
import * as pulumi from "@pulumi/pulumi";
import * as tls from "@pulumi/tls";
import * as weir from "pulumi-weir";

const location = "fsn1";
const mountPoint = "/srv/kafka";

const login = new tls.PrivateKey("login", { algorithm: "ED25519" }, { protect: true });
const sshKey = new hcloud.SshKey("login", { publicKey: login.publicKeyOpenssh });

// Kafka listens only on the private network, and the firewall admits only SSH from outside.
const network = new hcloud.Network("kafka", { ipRange: "10.20.0.0/16" });
const subnet = new hcloud.NetworkSubnet("kafka", {
    networkId: network.id.apply(Number), type: "cloud", networkZone: "eu-central", ipRange: "10.20.1.0/24",
});
const firewall = new hcloud.Firewall("kafka", {
    rules: [{ direction: "in", protocol: "tcp", port: "22", sourceIps: [new pulumi.Config().require("sshSource")] }],
});

// The volume is attached while the VM boots. weir waits for cloud-init, and therefore for the mount.
function cloudConfig(hostKey: tls.PrivateKey, volume: hcloud.Volume): pulumi.Output<string> {
    return pulumi.concat("#cloud-config\n", pulumi.jsonStringify({
        ssh_keys: { ed25519_private: hostKey.privateKeyOpenssh, ed25519_public: hostKey.publicKeyOpenssh },
        runcmd: [
            pulumi.interpolate`echo '${volume.linuxDevice} ${mountPoint} ext4 defaults,nofail 0 2' >>/etc/fstab`,
            pulumi.interpolate`udevadm wait --timeout=600 ${volume.linuxDevice} && mkdir -p ${mountPoint} && mount ${mountPoint}`,
        ],
    }));
}

const nodes = [1, 2, 3].map(n => {
    const name = `kafka-${n}`;
    const address = `10.20.1.1${n}`;
    const hostKey = new tls.PrivateKey(name, { algorithm: "ED25519" }, { protect: true });
    const volume = new hcloud.Volume(name, { location, size: 100, format: "ext4" }, { protect: true });
    const server = new hcloud.Server(name, {
        location, image: "debian-12", serverType: "ccx13", userData: cloudConfig(hostKey, volume),
        sshKeys: [sshKey.id], firewallIds: [firewall.id.apply(Number)], networks: [{ networkId: subnet.networkId, ip: address }],
    }, { protect: true, deleteBeforeReplace: true, ignoreChanges: ["image", "userData", "sshKeys"] });
    return {
        attachment: new hcloud.VolumeAttachment(name, { serverId: server.id.apply(Number), volumeId: volume.id.apply(Number) }),
        machine: { name, address, architecture: "amd64", sshAddress: server.ipv4Address, instanceId: server.id, hostKey: hostKey.publicKeyOpenssh },
    };
});

const cluster = new weir.Cluster("events", {
    machines: nodes.map(node => node.machine),
    secrets: { sshPrivateKey: login.privateKeyOpenssh },
    kafka: { version: "4.4.0", mode: "kraft", dataDir: `${mountPoint}/data`, diskReserve: "1g", tls: {}, security: {} },
    users: { shop: { groups: ["shop.*"], acls: [{ allow: ["All"], topics: ["shop.*"] }] } },
}, { dependsOn: nodes.map(node => node.attachment) });

export const { bootstrapServers, caCertificate, users } = cluster;
