# A RingKV cluster on hosts that are reached by ssh. Check this file, and the hosts:
#
#   ringkv-deploy check
#
# Everything that is commented out shows its default.

cluster:
  name: example # nodes of clusters with different names refuse each other
  version: 0.4.0 # what runs on the hosts; "ringkv-deploy upgrade" changes it
  # replicas: 3                # copies of each shard, each on another host; fixed for good
  # shards: 12                 # to begin with: 4 for each node; they split as they grow
  # security: secure           # TLS and certificates; insecure serves on loopback addresses only
  # ports: {grpc: 7400, http: 7500} # a second node of a host takes the next ones
  # httpOn: loopback           # metrics and health are plaintext; "address" shows them to who reaches the host
  # user: ringkv               # the system user that runs the nodes; made if it is missing

# For all nodes that do not say otherwise.
# defaults:
#   capacity: 1                # share of replicas, relative to other nodes
#   cores: 0-3                 # processors that a node runs on; all unless said
#   settings: {memory: 512MiB} # any further setting; "kvd --help" lists them. systemd ends a node at twice its memory

hosts:
  - address: 10.0.0.1 # where its nodes serve, as clients and other nodes reach it
    # names: [one.example]     # further names by which clients reach it; its certificate has them
    # ssh: admin@one.example   # what ssh is given, if that is not the address; ~/.ssh/config holds
    labels: { zone: a } # failure domains; the host is always one
    nodes:
      - data: /var/lib/ringkv/1
      # Several nodes on a host are several processes. Give each its own disk and cores:
      # - {data: /mnt/disk2/ringkv, cores: 4-7}
  - address: 10.0.0.2
    labels: { zone: b }
    nodes:
      - data: /var/lib/ringkv/1
  - address: 10.0.0.3
    labels: { zone: c }
    nodes:
      - data: /var/lib/ringkv/1
