export const MESSAGES = {
 "GetRequest": [ [ 1, "keyspace", "keyspace", "string" ], [ 2, "key", "key", "bytes" ], [ 3, "at", "at", "uint64" ], [ 4, "consistency", "consistency", "enum Consistency" ], [ 5, "max_staleness_ms", "maxStalenessMs", "uint32" ], [ 6, "floor", "floor", "uint64" ]
 ],
 "BatchGetRequest": [ [ 1, "keyspace", "keyspace", "string" ], [ 2, "keys", "keys", "bytes" ], [ 3, "at", "at", "uint64" ], [ 4, "consistency", "consistency", "enum Consistency" ], [ 5, "max_staleness_ms", "maxStalenessMs", "uint32" ], [ 6, "floor", "floor", "uint64" ]
 ],
 "ScanRequest": [ [ 1, "keyspace", "keyspace", "string" ], [ 2, "prefix", "prefix", "bytes" ], [ 3, "start", "start", "bytes" ], [ 4, "end", "end", "bytes" ], [ 5, "limit", "limit", "uint32" ], [ 6, "at", "at", "uint64" ], [ 7, "cursor", "cursor", "bytes" ], [ 8, "keys_only", "keysOnly", "bool" ], [ 9, "partition_of", "partitionOf", "bytes" ], [ 10, "consistency", "consistency", "enum Consistency" ], [ 11, "max_staleness_ms", "maxStalenessMs", "uint32" ], [ 12, "floor", "floor", "uint64" ], [ 13, "reverse", "reverse", "bool" ]
 ],
 "WatchRequest": [ [ 1, "keyspace", "keyspace", "string" ], [ 2, "key", "key", "bytes" ], [ 3, "prefix", "prefix", "bytes" ], [ 4, "start", "start", "bytes" ], [ 5, "end", "end", "bytes" ], [ 6, "token", "token", "bytes" ], [ 7, "from", "from", "uint64" ], [ 8, "watch", "watch", "uint64" ], [ 9, "partition_of", "partitionOf", "bytes" ], [ 10, "progress_interval_ms", "progressIntervalMs", "uint32" ]
 ],
 "PutRequest": [ [ 1, "header", "header", "message WriteHeader" ], [ 2, "keyspace", "keyspace", "string" ], [ 3, "key", "key", "bytes" ], [ 4, "value", "value", "message Value" ], [ 5, "expiry", "expiry", "uint64" ], [ 13, "ttl_micros", "ttlMicros", "uint64" ], [ 14, "keep_expiry", "keepExpiry", "bool" ], [ 6, "context", "context", "bytes" ], [ 7, "own_dots", "ownDots", "uint64" ], [ 8, "on_conflict", "onConflict", "enum ConflictPolicy" ], [ 9, "if_absent", "ifAbsent", "bool" ], [ 10, "actor", "actor", "string" ]
 ],
 "WriteHeader": [ [ 1, "id", "id", "message OperationId" ], [ 2, "low_water", "lowWater", "uint64" ], [ 3, "resent", "resent", "bool" ], [ 4, "keyspace_id", "keyspaceId", "uint32" ]
 ],
 "OperationId": [ [ 1, "client", "client", "bytes" ], [ 2, "sequence", "sequence", "uint64" ], [ 3, "expiry", "expiry", "uint64" ]
 ],
 "Value": [ [ 1, "int", "int", "sint64" ], [ 2, "string", "string", "string" ], [ 3, "bytes", "bytes", "bytes" ], [ 4, "list", "list", "message List" ]
 ],
 "List": [ [ 1, "elements", "elements", "message Scalar" ]
 ],
 "Scalar": [ [ 1, "int", "int", "sint64" ], [ 2, "string", "string", "string" ], [ 3, "bytes", "bytes", "bytes" ]
 ],
 "DeleteRequest": [ [ 1, "header", "header", "message WriteHeader" ], [ 2, "keyspace", "keyspace", "string" ], [ 3, "key", "key", "bytes" ], [ 4, "context", "context", "bytes" ], [ 5, "own_dots", "ownDots", "uint64" ], [ 6, "on_conflict", "onConflict", "enum ConflictPolicy" ], [ 7, "actor", "actor", "string" ]
 ],
 "IncrementRequest": [ [ 1, "header", "header", "message WriteHeader" ], [ 2, "keyspace", "keyspace", "string" ], [ 3, "key", "key", "bytes" ], [ 4, "by", "by", "sint64" ], [ 5, "actor", "actor", "string" ]
 ],
 "ListRequest": [ [ 1, "header", "header", "message WriteHeader" ], [ 2, "keyspace", "keyspace", "string" ], [ 3, "key", "key", "bytes" ], [ 4, "elements", "elements", "message Scalar" ], [ 5, "actor", "actor", "string" ], [ 6, "omit_value", "omitValue", "bool" ]
 ],
 "ListPopRequest": [ [ 1, "header", "header", "message WriteHeader" ], [ 2, "keyspace", "keyspace", "string" ], [ 3, "key", "key", "bytes" ], [ 4, "back", "back", "bool" ], [ 5, "count", "count", "uint32" ], [ 6, "actor", "actor", "string" ]
 ],
 "ListRangeRequest": [ [ 1, "keyspace", "keyspace", "string" ], [ 2, "key", "key", "bytes" ], [ 3, "at", "at", "uint64" ], [ 4, "consistency", "consistency", "enum Consistency" ], [ 5, "max_staleness_ms", "maxStalenessMs", "uint32" ], [ 6, "floor", "floor", "uint64" ], [ 7, "start", "start", "sint32" ], [ 8, "end", "end", "sint32" ]
 ],
 "ListWaitRequest": [ [ 1, "keyspace", "keyspace", "string" ], [ 2, "key", "key", "bytes" ], [ 3, "wait_ms", "waitMs", "uint32" ]
 ],
 "DeleteRangeRequest": [ [ 1, "header", "header", "message WriteHeader" ], [ 2, "keyspace", "keyspace", "string" ], [ 3, "partition_of", "partitionOf", "bytes" ], [ 4, "prefix", "prefix", "bytes" ], [ 5, "start", "start", "bytes" ], [ 6, "end", "end", "bytes" ], [ 7, "actor", "actor", "string" ]
 ],
 "BatchPutRequest": [ [ 1, "puts", "puts", "message PutRequest" ]
 ],
 "TransactRequest": [ [ 1, "header", "header", "message WriteHeader" ], [ 2, "compare", "compare", "message Compare" ], [ 3, "then", "then", "message Operation" ], [ 4, "otherwise", "otherwise", "message Operation" ], [ 5, "actor", "actor", "string" ], [ 6, "age", "age", "uint64" ], [ 7, "reserve", "reserve", "bool" ]
 ],
 "Compare": [ [ 1, "keyspace", "keyspace", "string" ], [ 2, "key", "key", "bytes" ], [ 3, "relation", "relation", "enum Compare.Relation" ], [ 4, "exists", "exists", "bool" ], [ 5, "value", "value", "message Value" ], [ 6, "timestamp", "timestamp", "uint64" ]
 ],
 "Operation": [ [ 1, "put", "put", "message PutRequest" ], [ 2, "delete", "delete", "message DeleteRequest" ], [ 3, "increment", "increment", "message IncrementRequest" ], [ 4, "list_append", "listAppend", "message ListRequest" ], [ 5, "list_prepend", "listPrepend", "message ListRequest" ], [ 6, "list_remove", "listRemove", "message ListRequest" ], [ 7, "get", "get", "message GetRequest" ], [ 8, "list_pop", "listPop", "message ListPopRequest" ], [ 9, "list_length", "listLength", "message GetRequest" ], [ 10, "list_range", "listRange", "message ListRangeRequest" ]
 ],
 "BeginRequest": [ [ 1, "floor", "floor", "uint64" ], [ 2, "behind_commits", "behindCommits", "bool" ]
 ],
 "CommitRequest": [ [ 1, "header", "header", "message WriteHeader" ], [ 2, "reads", "reads", "message ReadKey" ], [ 3, "ranges", "ranges", "message ReadRange" ], [ 4, "writes", "writes", "message Operation" ], [ 5, "age", "age", "uint64" ], [ 6, "actor", "actor", "string" ]
 ],
 "ReadKey": [ [ 1, "keyspace", "keyspace", "string" ], [ 2, "key", "key", "bytes" ], [ 3, "timestamp", "timestamp", "uint64" ], [ 4, "read_at", "readAt", "uint64" ], [ 5, "keyspace_id", "keyspaceId", "uint32" ]
 ],
 "ReadRange": [ [ 1, "keyspace", "keyspace", "string" ], [ 2, "partition_of", "partitionOf", "bytes" ], [ 3, "start", "start", "bytes" ], [ 4, "end", "end", "bytes" ], [ 5, "rows", "rows", "message ReadKey" ], [ 6, "read_at", "readAt", "uint64" ], [ 7, "keyspace_id", "keyspaceId", "uint32" ]
 ],
 "ReserveRequest": [ [ 1, "id", "id", "message OperationId" ], [ 2, "keys", "keys", "message ReserveKey" ], [ 3, "age", "age", "uint64" ], [ 4, "holds_others", "holdsOthers", "bool" ], [ 5, "floor", "floor", "uint64" ]
 ],
 "ReserveKey": [ [ 1, "keyspace", "keyspace", "string" ], [ 2, "key", "key", "bytes" ], [ 3, "mode", "mode", "enum ReserveKey.Mode" ], [ 4, "optional", "optional", "bool" ]
 ],
 "ReservationRequest": [ [ 1, "id", "id", "message OperationId" ], [ 2, "keys", "keys", "message ReserveKey" ]
 ],
 "ResolveRequest": [ [ 1, "id", "id", "message OperationId" ], [ 2, "keys", "keys", "message ResolveKey" ], [ 3, "pop", "pop", "message ListPopRequest" ]
 ],
 "ResolveKey": [ [ 1, "keyspace", "keyspace", "string" ], [ 2, "key", "key", "bytes" ]
 ],
 "ConflictsRequest": [ [ 1, "keyspace", "keyspace", "string" ], [ 2, "key", "key", "bytes" ], [ 3, "limit", "limit", "uint32" ], [ 4, "at", "at", "uint64" ]
 ],
 "HistoryRequest": [ [ 1, "keyspace", "keyspace", "string" ], [ 2, "key", "key", "bytes" ], [ 3, "limit", "limit", "uint32" ], [ 4, "at", "at", "uint64" ]
 ],
 "StatusRequest": [],
 "ListNodesRequest": [],
 "ListShardsRequest": [ [ 1, "summarize", "summarize", "bool" ]
 ],
 "SplitShardRequest": [ [ 1, "shard", "shard", "uint32" ], [ 2, "token", "token", "uint64" ], [ 3, "key", "key", "message KeyOfKeyspace" ], [ 4, "plan", "plan", "bool" ]
 ],
 "KeyOfKeyspace": [ [ 1, "keyspace", "keyspace", "string" ], [ 2, "key", "key", "bytes" ]
 ],
 "DrainNodeRequest": [ [ 1, "node", "node", "uint32" ], [ 2, "remove", "remove", "bool" ], [ 3, "lost", "lost", "bool" ], [ 4, "plan", "plan", "bool" ], [ 5, "by", "by", "string" ], [ 6, "together", "together", "uint32" ]
 ],
 "RestNodeRequest": [ [ 1, "node", "node", "uint32" ], [ 2, "for_ms", "forMs", "uint64" ], [ 3, "plan", "plan", "bool" ]
 ],
 "UndrainNodeRequest": [ [ 1, "node", "node", "uint32" ], [ 2, "plan", "plan", "bool" ]
 ],
 "CheckRemovalRequest": [ [ 1, "nodes", "nodes", "uint32" ]
 ],
 "MoveReplicaRequest": [ [ 1, "shard", "shard", "uint32" ], [ 2, "from", "from", "uint32" ], [ 3, "to", "to", "uint32" ], [ 4, "plan", "plan", "bool" ], [ 5, "by", "by", "string" ]
 ],
 "RebalanceRequest": [ [ 1, "apply", "apply", "string" ], [ 2, "by", "by", "string" ]
 ],
 "SetReplicasRequest": [ [ 1, "replicas", "replicas", "uint32" ], [ 2, "lower", "lower", "bool" ], [ 3, "plan", "plan", "bool" ], [ 4, "by", "by", "string" ]
 ],
 "TransferLeaderRequest": [ [ 1, "shard", "shard", "uint32" ], [ 2, "to", "to", "uint32" ], [ 3, "plan", "plan", "bool" ]
 ],
 "ListTasksRequest": [],
 "CancelTaskRequest": [ [ 1, "id", "id", "uint64" ], [ 2, "by", "by", "string" ]
 ],
 "ListEventsRequest": [],
 "SetMaintenanceRequest": [ [ 1, "labels", "labels", "message Label" ], [ 2, "for_ms", "forMs", "uint64" ], [ 3, "plan", "plan", "bool" ]
 ],
 "Label": [ [ 1, "name", "name", "string" ], [ 2, "value", "value", "string" ]
 ],
 "ListMaintenanceRequest": [],
 "CheckShardRequest": [ [ 1, "shard", "shard", "uint32" ], [ 2, "check", "check", "uint64" ]
 ],
 "RecoverShardRequest": [ [ 1, "shard", "shard", "uint32" ], [ 2, "plan", "plan", "bool" ]
 ],
 "ListUndecidedRequest": [],
 "DecideTransactionRequest": [ [ 1, "client", "client", "string" ], [ 2, "sequence", "sequence", "uint64" ], [ 3, "commit", "commit", "bool" ]
 ],
 "AdoptClockRequest": [ [ 1, "apply", "apply", "bool" ]
 ],
 "ListKeyspacesRequest": [],
 "CreateKeyspaceRequest": [ [ 1, "name", "name", "string" ], [ 2, "partition", "partition", "message PartitionRule" ], [ 3, "policy", "policy", "enum ConflictPolicy" ], [ 4, "retention_ms", "retentionMs", "uint64" ], [ 5, "quota_bytes", "quotaBytes", "uint64" ]
 ],
 "PartitionRule": [ [ 1, "kind", "kind", "enum PartitionRule.Kind" ], [ 2, "parts", "parts", "uint32" ], [ 3, "separator", "separator", "string" ]
 ],
 "AlterKeyspaceRequest": [ [ 1, "name", "name", "string" ], [ 2, "id", "id", "uint32" ], [ 3, "policy", "policy", "enum ConflictPolicy" ], [ 4, "retention_ms", "retentionMs", "uint64" ], [ 5, "quota_bytes", "quotaBytes", "uint64" ]
 ],
 "ShowKeyspaceRequest": [ [ 1, "name", "name", "string" ]
 ],
 "DropKeyspaceRequest": [ [ 1, "name", "name", "string" ], [ 2, "id", "id", "uint32" ]
 ],
 "RenameKeyspaceRequest": [ [ 1, "name", "name", "string" ], [ 2, "id", "id", "uint32" ], [ 3, "new_name", "newName", "string" ]
 ],
 "TakeHoldRequest": [ [ 1, "keyspace", "keyspace", "string" ], [ 2, "read_at", "readAt", "uint64" ], [ 3, "purpose", "purpose", "string" ], [ 4, "life_ms", "lifeMs", "uint64" ]
 ],
 "RenewHoldRequest": [ [ 1, "id", "id", "uint64" ], [ 2, "life_ms", "lifeMs", "uint64" ]
 ],
 "ReleaseHoldRequest": [ [ 1, "id", "id", "uint64" ]
 ],
 "ListHoldsRequest": [],
 "ListSettingsRequest": [],
 "ChangeSettingsRequest": [ [ 1, "settings", "settings", "message NewSetting" ], [ 2, "plan", "plan", "bool" ]
 ],
 "NewSetting": [ [ 1, "name", "name", "string" ], [ 2, "value", "value", "double" ]
 ],
 "ShowVersionRequest": [],
 "FinalizeVersionRequest": [ [ 1, "hold", "hold", "bool" ], [ 2, "plan", "plan", "bool" ]
 ],
 "LoginRequest": [ [ 1, "user", "user", "string" ], [ 2, "password", "password", "string" ]
 ],
 "WhoAmIRequest": [],
 "ListUsersRequest": [],
 "AddUserRequest": [ [ 1, "name", "name", "string" ], [ 2, "roles", "roles", "string" ], [ 3, "password", "password", "string" ]
 ],
 "DropUserRequest": [ [ 1, "name", "name", "string" ]
 ],
 "SetPasswordRequest": [ [ 1, "name", "name", "string" ], [ 2, "password", "password", "string" ], [ 3, "old_password", "oldPassword", "string" ]
 ],
 "ChangeUserRequest": [ [ 1, "name", "name", "string" ], [ 2, "grant", "grant", "string" ], [ 3, "revoke", "revoke", "string" ]
 ],
 "ListRolesRequest": [],
 "AddRoleRequest": [ [ 1, "name", "name", "string" ], [ 2, "rights", "rights", "message Right" ]
 ],
 "Right": [ [ 1, "name", "name", "string" ], [ 2, "keyspace", "keyspace", "string" ], [ 3, "prefix", "prefix", "bytes" ]
 ],
 "DropRoleRequest": [ [ 1, "name", "name", "string" ]
 ],
 "ChangeRoleRequest": [ [ 1, "name", "name", "string" ], [ 2, "grant", "grant", "message Right" ], [ 3, "revoke", "revoke", "message Right" ]
 ],
 "InviteNodeRequest": [ [ 1, "hosts", "hosts", "string" ], [ 2, "secret_hash", "secretHash", "bytes" ], [ 3, "sealed", "sealed", "bytes" ], [ 4, "life_ms", "lifeMs", "uint64" ]
 ],
 "ListInvitationsRequest": [],
 "WithdrawInvitationRequest": [ [ 1, "id", "id", "string" ]
 ],
 "TakeInvitationRequest": [ [ 1, "secret_hash", "secretHash", "bytes" ], [ 2, "directory", "directory", "string" ]
 ],
 "RevokeCertificatesRequest": [ [ 1, "certificates", "certificates", "message RevokedCertificate" ], [ 2, "force", "force", "bool" ]
 ],
 "RevokedCertificate": [ [ 1, "serial", "serial", "string" ], [ 2, "name", "name", "string" ], [ 3, "ends_at", "endsAt", "uint64" ], [ 4, "of_user", "ofUser", "bool" ], [ 5, "fingerprint", "fingerprint", "string" ]
 ],
 "ListRevokedRequest": [],
 "ProtectBackupRequest": [ [ 1, "name", "name", "string" ], [ 2, "at", "at", "uint64" ], [ 3, "max_age_ms", "maxAgeMs", "uint64" ], [ 4, "keyspaces", "keyspaces", "string" ], [ 5, "backed_up_to", "backedUpTo", "uint64" ], [ 6, "stale_after_ms", "staleAfterMs", "uint64" ], [ 7, "problem", "problem", "string" ]
 ],
 "ReleaseBackupRequest": [ [ 1, "name", "name", "string" ]
 ],
 "ListBackupsRequest": [],
 "ExportMetadataRequest": [ [ 1, "after", "after", "uint64" ], [ 2, "at", "at", "uint64" ]
 ],
 "ExportRowsRequest": [ [ 1, "format", "format", "uint32" ], [ 2, "keyspace", "keyspace", "uint32" ], [ 3, "start", "start", "uint64" ], [ 4, "end", "end", "uint64" ], [ 5, "at", "at", "uint64" ], [ 6, "after", "after", "uint64" ], [ 7, "cursor", "cursor", "bytes" ], [ 8, "max_bytes", "maxBytes", "uint32" ], [ 9, "totals_only", "totalsOnly", "bool" ], [ 10, "digest_only", "digestOnly", "bool" ]
 ],
 "BeginImportRequest": [ [ 1, "label", "label", "string" ], [ 2, "partition", "partition", "message PartitionRule" ], [ 3, "policy", "policy", "enum ConflictPolicy" ], [ 4, "retention_ms", "retentionMs", "uint64" ], [ 5, "quota_bytes", "quotaBytes", "uint64" ], [ 6, "as_of", "asOf", "uint64" ], [ 7, "last_source_id", "lastSourceId", "uint32" ], [ 8, "note", "note", "string" ]
 ],
 "NoteImportRequest": [ [ 1, "keyspace", "keyspace", "uint32" ], [ 2, "note", "note", "string" ]
 ],
 "ListImportsRequest": [],
 "AbortImportRequest": [ [ 1, "keyspace", "keyspace", "uint32" ]
 ],
 "ImportRowsRequest": [ [ 1, "format", "format", "uint32" ], [ 2, "keyspace", "keyspace", "uint32" ], [ 3, "block", "block", "bytes" ]
 ],
 "FinishImportRequest": [ [ 1, "keyspace", "keyspace", "uint32" ], [ 2, "start", "start", "uint64" ], [ 3, "end", "end", "uint64" ], [ 4, "cursor", "cursor", "bytes" ]
 ],
 "PublishImportsRequest": [ [ 1, "keyspaces", "keyspaces", "message PublishedKeyspace" ]
 ],
 "PublishedKeyspace": [ [ 1, "keyspace", "keyspace", "uint32" ], [ 2, "name", "name", "string" ], [ 3, "replaced_name", "replacedName", "string" ], [ 4, "finished_at", "finishedAt", "uint64" ]
 ],
 "ImportAccessRequest": [ [ 1, "access_json", "accessJson", "string" ]
 ],
 "ListNodeMetricsRequest": [ [ 1, "nodes", "nodes", "uint32" ]
 ],
 "ShowHistoryRequest": [ [ 1, "nodes", "nodes", "uint32" ], [ 2, "names", "names", "string" ], [ 3, "seconds", "seconds", "uint32" ]
 ],
 "ListSlowRequestsRequest": [ [ 1, "nodes", "nodes", "uint32" ], [ 2, "limit", "limit", "uint32" ], [ 3, "hide_keys", "hideKeys", "bool" ]
 ],
 "ListHotKeysRequest": [ [ 1, "order", "order", "string" ], [ 2, "limit", "limit", "uint32" ], [ 3, "hide_keys", "hideKeys", "bool" ]
 ],
 "ListConflictsRequest": [ [ 1, "limit", "limit", "uint32" ]
 ],
 "ListOperatorsRequest": [],
 "ListShardLoadsRequest": [],
 "ShowShardRequest": [ [ 1, "shard", "shard", "uint32" ]
 ],
 "ListSymptomsRequest": [ [ 1, "hide_keys", "hideKeys", "bool" ]
 ],
 "ListLogLinesRequest": [ [ 1, "node", "node", "uint32" ]
 ],
 "ShowConfigRequest": [ [ 1, "node", "node", "uint32" ]
 ],
 "ShowProfileRequest": [ [ 1, "node", "node", "uint32" ], [ 2, "seconds", "seconds", "uint32" ]
 ],
 "Request": [ [ 1, "id", "id", "uint64" ], [ 2, "timeout_ms", "timeoutMs", "uint32" ], [ 3, "get", "get", "message GetRequest" ], [ 4, "batch_get", "batchGet", "message BatchGetRequest" ], [ 5, "scan", "scan", "message ScanRequest" ], [ 6, "put", "put", "message PutRequest" ], [ 7, "delete", "delete", "message DeleteRequest" ], [ 8, "increment", "increment", "message IncrementRequest" ], [ 9, "list_append", "listAppend", "message ListRequest" ], [ 10, "list_prepend", "listPrepend", "message ListRequest" ], [ 11, "list_remove", "listRemove", "message ListRequest" ], [ 12, "batch_put", "batchPut", "message BatchPutRequest" ], [ 13, "transact", "transact", "message TransactRequest" ], [ 14, "begin", "begin", "message BeginRequest" ], [ 15, "commit", "commit", "message CommitRequest" ], [ 16, "resolve", "resolve", "message ResolveRequest" ], [ 20, "conflicts", "conflicts", "message ConflictsRequest" ], [ 21, "history", "history", "message HistoryRequest" ], [ 22, "delete_range", "deleteRange", "message DeleteRangeRequest" ], [ 23, "watch", "watch", "message WatchRequest" ], [ 17, "list_pop", "listPop", "message ListPopRequest" ], [ 18, "list_length", "listLength", "message GetRequest" ], [ 19, "list_range", "listRange", "message ListRangeRequest" ], [ 29, "list_wait", "listWait", "message ListWaitRequest" ], [ 24, "reserve", "reserve", "message ReserveRequest" ], [ 25, "renew", "renew", "message ReservationRequest" ], [ 26, "release", "release", "message ReservationRequest" ], [ 30, "trace", "trace", "bool" ]
 ]
}

export const ENUMS = {
 "Consistency": { "CONSISTENCY_STRICT": 0, "CONSISTENCY_SNAPSHOT": 1, "CONSISTENCY_STALE": 2
 },
 "ConflictPolicy": { "CONFLICT_POLICY_UNSPECIFIED": 0, "CONFLICT_POLICY_AUTO": 1, "CONFLICT_POLICY_LWW": 2, "CONFLICT_POLICY_ABORT": 3, "CONFLICT_POLICY_TEXT": 4
 },
 "Compare.Relation": { "RELATION_UNSPECIFIED": 0, "RELATION_EQUAL": 1, "RELATION_NOT_EQUAL": 2, "RELATION_LESS": 3, "RELATION_GREATER": 4
 },
 "ReserveKey.Mode": { "MODE_UPDATE": 0, "MODE_READ": 1, "MODE_WRITE": 2
 },
 "PartitionRule.Kind": { "KIND_KEY": 0, "KIND_FIRST": 1, "KIND_ALL": 2
 }
}

export const REQUESTS = {
 "/ringkv.v1.Kv/Get": "GetRequest",
 "/ringkv.v1.Kv/BatchGet": "BatchGetRequest",
 "/ringkv.v1.Kv/ScanPage": "ScanRequest",
 "/ringkv.v1.Kv/Scan": "ScanRequest",
 "/ringkv.v1.Kv/Watch": "WatchRequest",
 "/ringkv.v1.Kv/Put": "PutRequest",
 "/ringkv.v1.Kv/Delete": "DeleteRequest",
 "/ringkv.v1.Kv/Increment": "IncrementRequest",
 "/ringkv.v1.Kv/ListAppend": "ListRequest",
 "/ringkv.v1.Kv/ListPrepend": "ListRequest",
 "/ringkv.v1.Kv/ListRemove": "ListRequest",
 "/ringkv.v1.Kv/ListPop": "ListPopRequest",
 "/ringkv.v1.Kv/ListLength": "GetRequest",
 "/ringkv.v1.Kv/ListRange": "ListRangeRequest",
 "/ringkv.v1.Kv/ListWait": "ListWaitRequest",
 "/ringkv.v1.Kv/DeleteRange": "DeleteRangeRequest",
 "/ringkv.v1.Kv/BatchPut": "BatchPutRequest",
 "/ringkv.v1.Kv/Transact": "TransactRequest",
 "/ringkv.v1.Kv/Begin": "BeginRequest",
 "/ringkv.v1.Kv/Commit": "CommitRequest",
 "/ringkv.v1.Kv/Reserve": "ReserveRequest",
 "/ringkv.v1.Kv/RenewReservation": "ReservationRequest",
 "/ringkv.v1.Kv/ReleaseReservation": "ReservationRequest",
 "/ringkv.v1.Kv/Resolve": "ResolveRequest",
 "/ringkv.v1.Kv/Conflicts": "ConflictsRequest",
 "/ringkv.v1.Kv/History": "HistoryRequest",
 "/ringkv.v1.Admin/Status": "StatusRequest",
 "/ringkv.v1.Admin/ListNodes": "ListNodesRequest",
 "/ringkv.v1.Admin/ListShards": "ListShardsRequest",
 "/ringkv.v1.Admin/SplitShard": "SplitShardRequest",
 "/ringkv.v1.Admin/DrainNode": "DrainNodeRequest",
 "/ringkv.v1.Admin/RestNode": "RestNodeRequest",
 "/ringkv.v1.Admin/UndrainNode": "UndrainNodeRequest",
 "/ringkv.v1.Admin/CheckRemoval": "CheckRemovalRequest",
 "/ringkv.v1.Admin/MoveReplica": "MoveReplicaRequest",
 "/ringkv.v1.Admin/Rebalance": "RebalanceRequest",
 "/ringkv.v1.Admin/SetReplicas": "SetReplicasRequest",
 "/ringkv.v1.Admin/TransferLeader": "TransferLeaderRequest",
 "/ringkv.v1.Admin/ListTasks": "ListTasksRequest",
 "/ringkv.v1.Admin/CancelTask": "CancelTaskRequest",
 "/ringkv.v1.Admin/ListEvents": "ListEventsRequest",
 "/ringkv.v1.Admin/SetMaintenance": "SetMaintenanceRequest",
 "/ringkv.v1.Admin/ListMaintenance": "ListMaintenanceRequest",
 "/ringkv.v1.Admin/CheckShard": "CheckShardRequest",
 "/ringkv.v1.Admin/RecoverShard": "RecoverShardRequest",
 "/ringkv.v1.Admin/ListUndecided": "ListUndecidedRequest",
 "/ringkv.v1.Admin/DecideTransaction": "DecideTransactionRequest",
 "/ringkv.v1.Admin/AdoptClock": "AdoptClockRequest",
 "/ringkv.v1.Admin/ListKeyspaces": "ListKeyspacesRequest",
 "/ringkv.v1.Admin/CreateKeyspace": "CreateKeyspaceRequest",
 "/ringkv.v1.Admin/AlterKeyspace": "AlterKeyspaceRequest",
 "/ringkv.v1.Admin/ShowKeyspace": "ShowKeyspaceRequest",
 "/ringkv.v1.Admin/DropKeyspace": "DropKeyspaceRequest",
 "/ringkv.v1.Admin/RenameKeyspace": "RenameKeyspaceRequest",
 "/ringkv.v1.Admin/TakeHold": "TakeHoldRequest",
 "/ringkv.v1.Admin/RenewHold": "RenewHoldRequest",
 "/ringkv.v1.Admin/ReleaseHold": "ReleaseHoldRequest",
 "/ringkv.v1.Admin/ListHolds": "ListHoldsRequest",
 "/ringkv.v1.Admin/ListSettings": "ListSettingsRequest",
 "/ringkv.v1.Admin/ChangeSettings": "ChangeSettingsRequest",
 "/ringkv.v1.Admin/ShowVersion": "ShowVersionRequest",
 "/ringkv.v1.Admin/FinalizeVersion": "FinalizeVersionRequest",
 "/ringkv.v1.Admin/Login": "LoginRequest",
 "/ringkv.v1.Admin/WhoAmI": "WhoAmIRequest",
 "/ringkv.v1.Admin/ListUsers": "ListUsersRequest",
 "/ringkv.v1.Admin/AddUser": "AddUserRequest",
 "/ringkv.v1.Admin/DropUser": "DropUserRequest",
 "/ringkv.v1.Admin/SetPassword": "SetPasswordRequest",
 "/ringkv.v1.Admin/ChangeUser": "ChangeUserRequest",
 "/ringkv.v1.Admin/ListRoles": "ListRolesRequest",
 "/ringkv.v1.Admin/AddRole": "AddRoleRequest",
 "/ringkv.v1.Admin/DropRole": "DropRoleRequest",
 "/ringkv.v1.Admin/ChangeRole": "ChangeRoleRequest",
 "/ringkv.v1.Admin/InviteNode": "InviteNodeRequest",
 "/ringkv.v1.Admin/ListInvitations": "ListInvitationsRequest",
 "/ringkv.v1.Admin/WithdrawInvitation": "WithdrawInvitationRequest",
 "/ringkv.v1.Admin/TakeInvitation": "TakeInvitationRequest",
 "/ringkv.v1.Admin/RevokeCertificates": "RevokeCertificatesRequest",
 "/ringkv.v1.Admin/ListRevoked": "ListRevokedRequest",
 "/ringkv.v1.Admin/ProtectBackup": "ProtectBackupRequest",
 "/ringkv.v1.Admin/ReleaseBackup": "ReleaseBackupRequest",
 "/ringkv.v1.Admin/ListBackups": "ListBackupsRequest",
 "/ringkv.v1.Admin/ExportMetadata": "ExportMetadataRequest",
 "/ringkv.v1.Admin/ExportRows": "ExportRowsRequest",
 "/ringkv.v1.Admin/BeginImport": "BeginImportRequest",
 "/ringkv.v1.Admin/NoteImport": "NoteImportRequest",
 "/ringkv.v1.Admin/ListImports": "ListImportsRequest",
 "/ringkv.v1.Admin/AbortImport": "AbortImportRequest",
 "/ringkv.v1.Admin/ImportRows": "ImportRowsRequest",
 "/ringkv.v1.Admin/FinishImport": "FinishImportRequest",
 "/ringkv.v1.Admin/PublishImports": "PublishImportsRequest",
 "/ringkv.v1.Admin/ImportAccess": "ImportAccessRequest",
 "/ringkv.v1.Admin/ListNodeMetrics": "ListNodeMetricsRequest",
 "/ringkv.v1.Admin/ShowHistory": "ShowHistoryRequest",
 "/ringkv.v1.Admin/ListSlowRequests": "ListSlowRequestsRequest",
 "/ringkv.v1.Admin/ListHotKeys": "ListHotKeysRequest",
 "/ringkv.v1.Admin/ListConflicts": "ListConflictsRequest",
 "/ringkv.v1.Admin/ListOperators": "ListOperatorsRequest",
 "/ringkv.v1.Admin/ListShardLoads": "ListShardLoadsRequest",
 "/ringkv.v1.Admin/ShowShard": "ShowShardRequest",
 "/ringkv.v1.Admin/ListSymptoms": "ListSymptomsRequest",
 "/ringkv.v1.Admin/ListLogLines": "ListLogLinesRequest",
 "/ringkv.v1.Admin/ShowConfig": "ShowConfigRequest",
 "/ringkv.v1.Admin/ShowProfile": "ShowProfileRequest"
}

