// Runs a compiled program against Pulumi's mocks, and prints the inputs of its Cluster resource.
const pulumi = require("@pulumi/pulumi");

let id = 0;
pulumi.runtime.setAllConfig({ "project:sshSource": "203.0.113.7/32" });
pulumi.runtime.setMocks({
    call: request => request.inputs,
    newResource({ type, inputs }) {
        if (type === "weir:index:Cluster") {
            const machines = inputs.machines.map(({ instanceId, ...machine }) => machine);
            console.log(JSON.stringify({ ...inputs, machines, secrets: undefined, ssh: { agent: true } }));
        }
        id++;
        const publicKeyOpenssh = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ4nUs6ZgHXlvdOAtmVyRvUO3cMEKS0YMIj1Mo1hjwGx\n";
        return { id: `${id}`, state: { ...inputs, ipv4Address: `192.0.2.${id}`, linuxDevice: "/dev/sdb", publicKeyOpenssh, privateKeyOpenssh: "key" } };
    },
}).then(() => require("./index.js"));
