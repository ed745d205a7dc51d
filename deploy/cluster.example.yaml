# The topology of a RingKV cluster, deployed over SSH. To validate this file and the hosts, run:
#
#   ringkv-deploy check
#
# Commented-out keys are optional. docs/reference/configuration.md lists all keys and their defaults.

cluster:
  name: example # nodes of clusters with different names reject each other
  version: 0.4.0 # the release to run; "ringkv-deploy upgrade" changes it
  # replicas: 3                # replicas of each shard, on different hosts; cannot be changed later
  # shards: 12                 # initial shards, by default 4 per node; they split as they grow
  # security: secure           # mTLS; "insecure" works on loopback addresses only
  # ports: {grpc: 7400, http: 7500} # further nodes on a host use the following ports
  # httpOn: loopback           # "address" exposes the plaintext metrics and health checks to the network
  # user: ringkv               # the system user that runs the nodes; created if missing

# Defaults for all nodes. Each node can override them.
# defaults:
#   capacity: 1                # share of replicas, relative to other nodes
#   cores: 0-3                 # CPUs that a node may use; by default all
#   settings: {memory: 512MiB} # see "kvd --help"; systemd kills a node that uses twice its memory setting

hosts:
  - address: 10.0.0.1 # the address at which clients and other nodes reach this host
    # names: [one.example]     # additional names for the host's certificate
    # ssh: admin@one.example   # the SSH destination, by default the address; ~/.ssh/config applies
    labels: { zone: a } # failure domains, in addition to the host itself
    nodes:
      - data: /var/lib/ringkv/1
      # Each node on a host is a separate process. Give each its own disk and cores:
      # - {data: /mnt/disk2/ringkv, cores: 4-7}
  - address: 10.0.0.2
    labels: { zone: b }
    nodes:
      - data: /var/lib/ringkv/1
  - address: 10.0.0.3
    labels: { zone: c }
    nodes:
      - data: /var/lib/ringkv/1
