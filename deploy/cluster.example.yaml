# The topology of a RingKV cluster, deployed over SSH. Replace the hosts with yours. Then, to
# validate this file and the hosts, run:
#
#   ringkv-deploy check
#
# Commented-out keys are optional. docs/reference/configuration.md lists all keys and their defaults,
# and docs/operations/sizing.md explains how nodes, cores and memory are derived.

cluster:
  name: example # nodes of clusters with different names reject each other
  version: 0.18.0 # the release to run; "ringkv-deploy upgrade" changes it
  # replicas: 3                # replicas of each shard, on different hosts; see "kvctl cluster replicas"
  # shards: 12                 # initial shards, by default the fewest that spread evenly
  # security: secure           # mTLS and an audit log; "insecure" works on loopback addresses only
  # ports: {grpc: 7400, http: 7500} # further nodes on a host use the following ports; api: 7600 adds the HTTP API
  # httpOn: loopback           # "address" exposes the plaintext metrics and health checks to the network
  # user: ringkv               # the system user that runs the nodes; created if missing

# Defaults for all nodes. Each host and each listed node can override them.
# defaults:
#   capacity: 1                # share of replicas, relative to other nodes
#   cores: 2-31                # CPUs that the nodes may use; by default all
#   settings: {logMax: 1GiB}   # see "kvd --help"

hosts:
  - address: your-host-1.example # the name, IPv4 or IPv6 address at which clients and other nodes reach this host
    # listen: 0.0.0.0          # the IP address to listen on, if it is not the address, as behind NAT
    # names: [one.example]     # additional names for the host's certificate
    # ssh: admin@one.example   # the SSH destination, by default the address; ~/.ssh/config applies
    labels: { zone: a } # failure domains, in addition to the host itself
    nodes: auto # or a number; "ringkv-deploy plan deploy" shows their ports, CPUs and memory
    disks: [/var/lib] # an existing directory on each data disk, such as [/mnt/disk1, /mnt/disk2]
    # Or list the nodes yourself, without "disks":
    # nodes: [{data: /mnt/disk1/ringkv, cores: 0-3}, {data: /mnt/disk2/ringkv, cores: 4-7}]
  - address: your-host-2.example
    labels: { zone: b }
    nodes: auto
    disks: [/var/lib]
  - address: your-host-3.example
    labels: { zone: c }
    nodes: auto
    disks: [/var/lib]

# A continuous backup; see docs/operations/backup.md. File names are relative to this file.
# backup:
#   host: your-host-1.example  # the host that runs it
#   repository: s3://backups/example # or a directory on that host, such as a network mount
#   credentialsFile: backup.env # for S3: lines such as AWS_ACCESS_KEY_ID=…
#   keyFile: backup.key        # encrypts it; create with: (umask 077; openssl rand -hex 32 > backup.key)
#   snapshotEvery: 1d
#   keep: 14d                  # by default forever
