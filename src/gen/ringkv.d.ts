import * as $protobuf from "protobufjs/minimal.js";

/** Namespace ringkv. */
export namespace ringkv {

    /** Namespace v1. */
    namespace v1 {

        /**
         * Properties of a StatusRequest.
         * @deprecated Use ringkv.v1.StatusRequest.$Properties instead.
         */
        interface IStatusRequest extends ringkv.v1.StatusRequest.$Properties {
        }

        /** Represents a StatusRequest. */
        class StatusRequest {

            /**
             * Constructs a new StatusRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.StatusRequest.$Properties);

            /**
             * Encodes the specified StatusRequest message. Does not implicitly {@link ringkv.v1.StatusRequest.verify|verify} messages.
             * @param message StatusRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.StatusRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a StatusRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.StatusRequest & ringkv.v1.StatusRequest.$Shape} StatusRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.StatusRequest & ringkv.v1.StatusRequest.$Shape;
        }

        namespace StatusRequest {

            /** Properties of a StatusRequest. */
            interface $Properties {

            }

            /** Shape of a StatusRequest. */
            type $Shape = ringkv.v1.StatusRequest.$Properties;
        }

        /**
         * Properties of a StatusResponse.
         * @deprecated Use ringkv.v1.StatusResponse.$Properties instead.
         */
        interface IStatusResponse extends ringkv.v1.StatusResponse.$Properties {
        }

        /** Represents a StatusResponse. */
        class StatusResponse {

            /**
             * Constructs a new StatusResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.StatusResponse.$Properties);

            /** StatusResponse clusterId. */
            clusterId: string;

            /** StatusResponse nodeId. */
            nodeId: number;

            /** StatusResponse version. */
            version: string;

            /** StatusResponse nodes. */
            nodes: number;

            /** StatusResponse nodesUp. */
            nodesUp: number;

            /** StatusResponse shards. */
            shards: number;

            /** StatusResponse shardsWithLeader. */
            shardsWithLeader: number;

            /** StatusResponse shardsLeaderUnknown. */
            shardsLeaderUnknown: number;

            /** StatusResponse replicasWanted. */
            replicasWanted: number;

            /** StatusResponse underReplicated. */
            underReplicated: number;

            /** StatusResponse placementLeader. */
            placementLeader: number;

            /** StatusResponse placementNodes. */
            placementNodes: number[];

            /** StatusResponse clock. */
            clock: number;

            /** StatusResponse closedLagMs. */
            closedLagMs: number;

            /** StatusResponse wrongClocks. */
            wrongClocks: ringkv.v1.ClockFinding.$Properties[];

            /** StatusResponse timeAgreed. */
            timeAgreed: boolean;

            /** StatusResponse shardAhead. */
            shardAhead: number;

            /** StatusResponse shardAheadMs. */
            shardAheadMs: number;

            /** StatusResponse clockShiftMs. */
            clockShiftMs: number;

            /** StatusResponse problems. */
            problems: ringkv.v1.Problem.$Properties[];

            /** StatusResponse domains. */
            domains?: (ringkv.v1.DomainStatus.$Properties|null);

            /**
             * Encodes the specified StatusResponse message. Does not implicitly {@link ringkv.v1.StatusResponse.verify|verify} messages.
             * @param message StatusResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.StatusResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a StatusResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.StatusResponse & ringkv.v1.StatusResponse.$Shape} StatusResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.StatusResponse & ringkv.v1.StatusResponse.$Shape;
        }

        namespace StatusResponse {

            /** Properties of a StatusResponse. */
            interface $Properties {

                /** StatusResponse clusterId */
                clusterId?: (string|null);

                /** StatusResponse nodeId */
                nodeId?: (number|null);

                /** StatusResponse version */
                version?: (string|null);

                /** StatusResponse nodes */
                nodes?: (number|null);

                /** StatusResponse nodesUp */
                nodesUp?: (number|null);

                /** StatusResponse shards */
                shards?: (number|null);

                /** StatusResponse shardsWithLeader */
                shardsWithLeader?: (number|null);

                /** StatusResponse shardsLeaderUnknown */
                shardsLeaderUnknown?: (number|null);

                /** StatusResponse replicasWanted */
                replicasWanted?: (number|null);

                /** StatusResponse underReplicated */
                underReplicated?: (number|null);

                /** StatusResponse placementLeader */
                placementLeader?: (number|null);

                /** StatusResponse placementNodes */
                placementNodes?: (number[]|null);

                /** StatusResponse clock */
                clock?: (number|null);

                /** StatusResponse closedLagMs */
                closedLagMs?: (number|null);

                /** StatusResponse wrongClocks */
                wrongClocks?: (ringkv.v1.ClockFinding.$Properties[]|null);

                /** StatusResponse timeAgreed */
                timeAgreed?: (boolean|null);

                /** StatusResponse shardAhead */
                shardAhead?: (number|null);

                /** StatusResponse shardAheadMs */
                shardAheadMs?: (number|null);

                /** StatusResponse clockShiftMs */
                clockShiftMs?: (number|null);

                /** StatusResponse problems */
                problems?: (ringkv.v1.Problem.$Properties[]|null);

                /** StatusResponse domains */
                domains?: (ringkv.v1.DomainStatus.$Properties|null);

            }

            /** Shape of a StatusResponse. */
            type $Shape = ringkv.v1.StatusResponse.$Properties;
        }

        /**
         * Properties of a DomainStatus.
         * @deprecated Use ringkv.v1.DomainStatus.$Properties instead.
         */
        interface IDomainStatus extends ringkv.v1.DomainStatus.$Properties {
        }

        /** Represents a DomainStatus. */
        class DomainStatus {

            /**
             * Constructs a new DomainStatus.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.DomainStatus.$Properties);

            /** DomainStatus sharingAllowed. */
            sharingAllowed: boolean;

            /** DomainStatus shared. */
            shared: ringkv.v1.DomainFinding.$Properties[];

            /** DomainStatus blocked. */
            blocked: ringkv.v1.DomainFinding.$Properties[];

            /**
             * Encodes the specified DomainStatus message. Does not implicitly {@link ringkv.v1.DomainStatus.verify|verify} messages.
             * @param message DomainStatus message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.DomainStatus.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DomainStatus message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.DomainStatus & ringkv.v1.DomainStatus.$Shape} DomainStatus
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.DomainStatus & ringkv.v1.DomainStatus.$Shape;
        }

        namespace DomainStatus {

            /** Properties of a DomainStatus. */
            interface $Properties {

                /** DomainStatus sharingAllowed */
                sharingAllowed?: (boolean|null);

                /** DomainStatus shared */
                shared?: (ringkv.v1.DomainFinding.$Properties[]|null);

                /** DomainStatus blocked */
                blocked?: (ringkv.v1.DomainFinding.$Properties[]|null);

            }

            /** Shape of a DomainStatus. */
            type $Shape = ringkv.v1.DomainStatus.$Properties;
        }

        /**
         * Properties of a DomainFinding.
         * @deprecated Use ringkv.v1.DomainFinding.$Properties instead.
         */
        interface IDomainFinding extends ringkv.v1.DomainFinding.$Properties {
        }

        /** Represents a DomainFinding. */
        class DomainFinding {

            /**
             * Constructs a new DomainFinding.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.DomainFinding.$Properties);

            /** DomainFinding label. */
            label: string;

            /** DomainFinding count. */
            count: number;

            /** DomainFinding shards. */
            shards: number[];

            /**
             * Encodes the specified DomainFinding message. Does not implicitly {@link ringkv.v1.DomainFinding.verify|verify} messages.
             * @param message DomainFinding message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.DomainFinding.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DomainFinding message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.DomainFinding & ringkv.v1.DomainFinding.$Shape} DomainFinding
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.DomainFinding & ringkv.v1.DomainFinding.$Shape;
        }

        namespace DomainFinding {

            /** Properties of a DomainFinding. */
            interface $Properties {

                /** DomainFinding label */
                label?: (string|null);

                /** DomainFinding count */
                count?: (number|null);

                /** DomainFinding shards */
                shards?: (number[]|null);

            }

            /** Shape of a DomainFinding. */
            type $Shape = ringkv.v1.DomainFinding.$Properties;
        }

        /**
         * Properties of an AdoptClockRequest.
         * @deprecated Use ringkv.v1.AdoptClockRequest.$Properties instead.
         */
        interface IAdoptClockRequest extends ringkv.v1.AdoptClockRequest.$Properties {
        }

        /** Represents an AdoptClockRequest. */
        class AdoptClockRequest {

            /**
             * Constructs a new AdoptClockRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.AdoptClockRequest.$Properties);

            /** AdoptClockRequest apply. */
            apply: boolean;

            /**
             * Encodes the specified AdoptClockRequest message. Does not implicitly {@link ringkv.v1.AdoptClockRequest.verify|verify} messages.
             * @param message AdoptClockRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.AdoptClockRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an AdoptClockRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.AdoptClockRequest & ringkv.v1.AdoptClockRequest.$Shape} AdoptClockRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.AdoptClockRequest & ringkv.v1.AdoptClockRequest.$Shape;
        }

        namespace AdoptClockRequest {

            /** Properties of an AdoptClockRequest. */
            interface $Properties {

                /** AdoptClockRequest apply */
                apply?: (boolean|null);

            }

            /** Shape of an AdoptClockRequest. */
            type $Shape = ringkv.v1.AdoptClockRequest.$Properties;
        }

        /**
         * Properties of an AdoptClockResponse.
         * @deprecated Use ringkv.v1.AdoptClockResponse.$Properties instead.
         */
        interface IAdoptClockResponse extends ringkv.v1.AdoptClockResponse.$Properties {
        }

        /** Represents an AdoptClockResponse. */
        class AdoptClockResponse {

            /**
             * Constructs a new AdoptClockResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.AdoptClockResponse.$Properties);

            /** AdoptClockResponse shard. */
            shard: number;

            /** AdoptClockResponse aheadMs. */
            aheadMs: number;

            /** AdoptClockResponse shiftMs. */
            shiftMs: number;

            /** AdoptClockResponse newShiftMs. */
            newShiftMs: number;

            /** AdoptClockResponse applied. */
            applied: boolean;

            /**
             * Encodes the specified AdoptClockResponse message. Does not implicitly {@link ringkv.v1.AdoptClockResponse.verify|verify} messages.
             * @param message AdoptClockResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.AdoptClockResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an AdoptClockResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.AdoptClockResponse & ringkv.v1.AdoptClockResponse.$Shape} AdoptClockResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.AdoptClockResponse & ringkv.v1.AdoptClockResponse.$Shape;
        }

        namespace AdoptClockResponse {

            /** Properties of an AdoptClockResponse. */
            interface $Properties {

                /** AdoptClockResponse shard */
                shard?: (number|null);

                /** AdoptClockResponse aheadMs */
                aheadMs?: (number|null);

                /** AdoptClockResponse shiftMs */
                shiftMs?: (number|null);

                /** AdoptClockResponse newShiftMs */
                newShiftMs?: (number|null);

                /** AdoptClockResponse applied */
                applied?: (boolean|null);

            }

            /** Shape of an AdoptClockResponse. */
            type $Shape = ringkv.v1.AdoptClockResponse.$Properties;
        }

        /**
         * Properties of a ClockFinding.
         * @deprecated Use ringkv.v1.ClockFinding.$Properties instead.
         */
        interface IClockFinding extends ringkv.v1.ClockFinding.$Properties {
        }

        /** Represents a ClockFinding. */
        class ClockFinding {

            /**
             * Constructs a new ClockFinding.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ClockFinding.$Properties);

            /** ClockFinding node. */
            node: number;

            /** ClockFinding aheadMs. */
            aheadMs: number;

            /**
             * Encodes the specified ClockFinding message. Does not implicitly {@link ringkv.v1.ClockFinding.verify|verify} messages.
             * @param message ClockFinding message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ClockFinding.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ClockFinding message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ClockFinding & ringkv.v1.ClockFinding.$Shape} ClockFinding
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ClockFinding & ringkv.v1.ClockFinding.$Shape;
        }

        namespace ClockFinding {

            /** Properties of a ClockFinding. */
            interface $Properties {

                /** ClockFinding node */
                node?: (number|null);

                /** ClockFinding aheadMs */
                aheadMs?: (number|null);

            }

            /** Shape of a ClockFinding. */
            type $Shape = ringkv.v1.ClockFinding.$Properties;
        }

        /**
         * Properties of a Problem.
         * @deprecated Use ringkv.v1.Problem.$Properties instead.
         */
        interface IProblem extends ringkv.v1.Problem.$Properties {
        }

        /** Represents a Problem. */
        class Problem {

            /**
             * Constructs a new Problem.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.Problem.$Properties);

            /** Problem kind. */
            kind: string;

            /** Problem node. */
            node: number;

            /** Problem text. */
            text: string;

            /**
             * Encodes the specified Problem message. Does not implicitly {@link ringkv.v1.Problem.verify|verify} messages.
             * @param message Problem message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.Problem.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Problem message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.Problem & ringkv.v1.Problem.$Shape} Problem
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.Problem & ringkv.v1.Problem.$Shape;
        }

        namespace Problem {

            /** Properties of a Problem. */
            interface $Properties {

                /** Problem kind */
                kind?: (string|null);

                /** Problem node */
                node?: (number|null);

                /** Problem text */
                text?: (string|null);

            }

            /** Shape of a Problem. */
            type $Shape = ringkv.v1.Problem.$Properties;
        }

        /**
         * Properties of a ListNodesRequest.
         * @deprecated Use ringkv.v1.ListNodesRequest.$Properties instead.
         */
        interface IListNodesRequest extends ringkv.v1.ListNodesRequest.$Properties {
        }

        /** Represents a ListNodesRequest. */
        class ListNodesRequest {

            /**
             * Constructs a new ListNodesRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListNodesRequest.$Properties);

            /**
             * Encodes the specified ListNodesRequest message. Does not implicitly {@link ringkv.v1.ListNodesRequest.verify|verify} messages.
             * @param message ListNodesRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListNodesRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListNodesRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListNodesRequest & ringkv.v1.ListNodesRequest.$Shape} ListNodesRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListNodesRequest & ringkv.v1.ListNodesRequest.$Shape;
        }

        namespace ListNodesRequest {

            /** Properties of a ListNodesRequest. */
            interface $Properties {

            }

            /** Shape of a ListNodesRequest. */
            type $Shape = ringkv.v1.ListNodesRequest.$Properties;
        }

        /**
         * Properties of a NodeInfo.
         * @deprecated Use ringkv.v1.NodeInfo.$Properties instead.
         */
        interface INodeInfo extends ringkv.v1.NodeInfo.$Properties {
        }

        /** Represents a NodeInfo. */
        class NodeInfo {

            /**
             * Constructs a new NodeInfo.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.NodeInfo.$Properties);

            /** NodeInfo id. */
            id: number;

            /** NodeInfo address. */
            address: string;

            /** NodeInfo labels. */
            labels: { [k: string]: string };

            /** NodeInfo liveness. */
            liveness: string;

            /** NodeInfo version. */
            version: string;

            /** NodeInfo replicas. */
            replicas: number;

            /** NodeInfo leaders. */
            leaders: number;

            /** NodeInfo diskFreeBytes. */
            diskFreeBytes: number;

            /** NodeInfo diskTotalBytes. */
            diskTotalBytes: number;

            /** NodeInfo memoryBytes. */
            memoryBytes: number;

            /** NodeInfo uptimeSeconds. */
            uptimeSeconds: number;

            /** NodeInfo clockKnown. */
            clockKnown: boolean;

            /** NodeInfo clockAheadMs. */
            clockAheadMs: number;

            /** NodeInfo clockWrong. */
            clockWrong: boolean;

            /** NodeInfo intent. */
            intent: string;

            /** NodeInfo restsUntil. */
            restsUntil: number;

            /** NodeInfo state. */
            state: string;

            /**
             * Encodes the specified NodeInfo message. Does not implicitly {@link ringkv.v1.NodeInfo.verify|verify} messages.
             * @param message NodeInfo message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.NodeInfo.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a NodeInfo message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.NodeInfo & ringkv.v1.NodeInfo.$Shape} NodeInfo
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.NodeInfo & ringkv.v1.NodeInfo.$Shape;
        }

        namespace NodeInfo {

            /** Properties of a NodeInfo. */
            interface $Properties {

                /** NodeInfo id */
                id?: (number|null);

                /** NodeInfo address */
                address?: (string|null);

                /** NodeInfo labels */
                labels?: ({ [k: string]: string }|null);

                /** NodeInfo liveness */
                liveness?: (string|null);

                /** NodeInfo version */
                version?: (string|null);

                /** NodeInfo replicas */
                replicas?: (number|null);

                /** NodeInfo leaders */
                leaders?: (number|null);

                /** NodeInfo diskFreeBytes */
                diskFreeBytes?: (number|null);

                /** NodeInfo diskTotalBytes */
                diskTotalBytes?: (number|null);

                /** NodeInfo memoryBytes */
                memoryBytes?: (number|null);

                /** NodeInfo uptimeSeconds */
                uptimeSeconds?: (number|null);

                /** NodeInfo clockKnown */
                clockKnown?: (boolean|null);

                /** NodeInfo clockAheadMs */
                clockAheadMs?: (number|null);

                /** NodeInfo clockWrong */
                clockWrong?: (boolean|null);

                /** NodeInfo intent */
                intent?: (string|null);

                /** NodeInfo restsUntil */
                restsUntil?: (number|null);

                /** NodeInfo state */
                state?: (string|null);

            }

            /** Shape of a NodeInfo. */
            type $Shape = ringkv.v1.NodeInfo.$Properties;
        }

        /**
         * Properties of a ListNodesResponse.
         * @deprecated Use ringkv.v1.ListNodesResponse.$Properties instead.
         */
        interface IListNodesResponse extends ringkv.v1.ListNodesResponse.$Properties {
        }

        /** Represents a ListNodesResponse. */
        class ListNodesResponse {

            /**
             * Constructs a new ListNodesResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListNodesResponse.$Properties);

            /** ListNodesResponse nodes. */
            nodes: ringkv.v1.NodeInfo.$Properties[];

            /**
             * Encodes the specified ListNodesResponse message. Does not implicitly {@link ringkv.v1.ListNodesResponse.verify|verify} messages.
             * @param message ListNodesResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListNodesResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListNodesResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListNodesResponse & ringkv.v1.ListNodesResponse.$Shape} ListNodesResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListNodesResponse & ringkv.v1.ListNodesResponse.$Shape;
        }

        namespace ListNodesResponse {

            /** Properties of a ListNodesResponse. */
            interface $Properties {

                /** ListNodesResponse nodes */
                nodes?: (ringkv.v1.NodeInfo.$Properties[]|null);

            }

            /** Shape of a ListNodesResponse. */
            type $Shape = ringkv.v1.ListNodesResponse.$Properties;
        }

        /**
         * Properties of a ListShardsRequest.
         * @deprecated Use ringkv.v1.ListShardsRequest.$Properties instead.
         */
        interface IListShardsRequest extends ringkv.v1.ListShardsRequest.$Properties {
        }

        /** Represents a ListShardsRequest. */
        class ListShardsRequest {

            /**
             * Constructs a new ListShardsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListShardsRequest.$Properties);

            /** ListShardsRequest summarize. */
            summarize: boolean;

            /**
             * Encodes the specified ListShardsRequest message. Does not implicitly {@link ringkv.v1.ListShardsRequest.verify|verify} messages.
             * @param message ListShardsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListShardsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListShardsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListShardsRequest & ringkv.v1.ListShardsRequest.$Shape} ListShardsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListShardsRequest & ringkv.v1.ListShardsRequest.$Shape;
        }

        namespace ListShardsRequest {

            /** Properties of a ListShardsRequest. */
            interface $Properties {

                /** ListShardsRequest summarize */
                summarize?: (boolean|null);

            }

            /** Shape of a ListShardsRequest. */
            type $Shape = ringkv.v1.ListShardsRequest.$Properties;
        }

        /**
         * Properties of a ReplicaInfo.
         * @deprecated Use ringkv.v1.ReplicaInfo.$Properties instead.
         */
        interface IReplicaInfo extends ringkv.v1.ReplicaInfo.$Properties {
        }

        /** Represents a ReplicaInfo. */
        class ReplicaInfo {

            /**
             * Constructs a new ReplicaInfo.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ReplicaInfo.$Properties);

            /** ReplicaInfo replica. */
            replica: number;

            /** ReplicaInfo node. */
            node: number;

            /** ReplicaInfo learner. */
            learner: boolean;

            /**
             * Encodes the specified ReplicaInfo message. Does not implicitly {@link ringkv.v1.ReplicaInfo.verify|verify} messages.
             * @param message ReplicaInfo message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ReplicaInfo.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReplicaInfo message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ReplicaInfo & ringkv.v1.ReplicaInfo.$Shape} ReplicaInfo
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ReplicaInfo & ringkv.v1.ReplicaInfo.$Shape;
        }

        namespace ReplicaInfo {

            /** Properties of a ReplicaInfo. */
            interface $Properties {

                /** ReplicaInfo replica */
                replica?: (number|null);

                /** ReplicaInfo node */
                node?: (number|null);

                /** ReplicaInfo learner */
                learner?: (boolean|null);

            }

            /** Shape of a ReplicaInfo. */
            type $Shape = ringkv.v1.ReplicaInfo.$Properties;
        }

        /**
         * Properties of a ShardInfo.
         * @deprecated Use ringkv.v1.ShardInfo.$Properties instead.
         */
        interface IShardInfo extends ringkv.v1.ShardInfo.$Properties {
        }

        /** Represents a ShardInfo. */
        class ShardInfo {

            /**
             * Constructs a new ShardInfo.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ShardInfo.$Properties);

            /** ShardInfo shard. */
            shard: number;

            /** ShardInfo start. */
            start: number;

            /** ShardInfo end. */
            end: number;

            /** ShardInfo leader. */
            leader: number;

            /** ShardInfo leaderUnknown. */
            leaderUnknown: boolean;

            /** ShardInfo configEpoch. */
            configEpoch: number;

            /** ShardInfo rangeEpoch. */
            rangeEpoch: number;

            /** ShardInfo replicas. */
            replicas: ringkv.v1.ReplicaInfo.$Properties[];

            /** ShardInfo appliedIndex. */
            appliedIndex: number;

            /** ShardInfo approximateBytes. */
            approximateBytes: number;

            /** ShardInfo sizeUnknown. */
            sizeUnknown: boolean;

            /**
             * Encodes the specified ShardInfo message. Does not implicitly {@link ringkv.v1.ShardInfo.verify|verify} messages.
             * @param message ShardInfo message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ShardInfo.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShardInfo message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ShardInfo & ringkv.v1.ShardInfo.$Shape} ShardInfo
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ShardInfo & ringkv.v1.ShardInfo.$Shape;
        }

        namespace ShardInfo {

            /** Properties of a ShardInfo. */
            interface $Properties {

                /** ShardInfo shard */
                shard?: (number|null);

                /** ShardInfo start */
                start?: (number|null);

                /** ShardInfo end */
                end?: (number|null);

                /** ShardInfo leader */
                leader?: (number|null);

                /** ShardInfo leaderUnknown */
                leaderUnknown?: (boolean|null);

                /** ShardInfo configEpoch */
                configEpoch?: (number|null);

                /** ShardInfo rangeEpoch */
                rangeEpoch?: (number|null);

                /** ShardInfo replicas */
                replicas?: (ringkv.v1.ReplicaInfo.$Properties[]|null);

                /** ShardInfo appliedIndex */
                appliedIndex?: (number|null);

                /** ShardInfo approximateBytes */
                approximateBytes?: (number|null);

                /** ShardInfo sizeUnknown */
                sizeUnknown?: (boolean|null);

            }

            /** Shape of a ShardInfo. */
            type $Shape = ringkv.v1.ShardInfo.$Properties;
        }

        /**
         * Properties of a ListShardsResponse.
         * @deprecated Use ringkv.v1.ListShardsResponse.$Properties instead.
         */
        interface IListShardsResponse extends ringkv.v1.ListShardsResponse.$Properties {
        }

        /** Represents a ListShardsResponse. */
        class ListShardsResponse {

            /**
             * Constructs a new ListShardsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListShardsResponse.$Properties);

            /** ListShardsResponse shards. */
            shards: ringkv.v1.ShardInfo.$Properties[];

            /** ListShardsResponse summaries. */
            summaries: ringkv.v1.ShardSummaries.$Properties[];

            /**
             * Encodes the specified ListShardsResponse message. Does not implicitly {@link ringkv.v1.ListShardsResponse.verify|verify} messages.
             * @param message ListShardsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListShardsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListShardsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListShardsResponse & ringkv.v1.ListShardsResponse.$Shape} ListShardsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListShardsResponse & ringkv.v1.ListShardsResponse.$Shape;
        }

        namespace ListShardsResponse {

            /** Properties of a ListShardsResponse. */
            interface $Properties {

                /** ListShardsResponse shards */
                shards?: (ringkv.v1.ShardInfo.$Properties[]|null);

                /** ListShardsResponse summaries */
                summaries?: (ringkv.v1.ShardSummaries.$Properties[]|null);

            }

            /** Shape of a ListShardsResponse. */
            type $Shape = ringkv.v1.ListShardsResponse.$Properties;
        }

        /**
         * Properties of a ShardSummaries.
         * @deprecated Use ringkv.v1.ShardSummaries.$Properties instead.
         */
        interface IShardSummaries extends ringkv.v1.ShardSummaries.$Properties {
        }

        /** Represents a ShardSummaries. */
        class ShardSummaries {

            /**
             * Constructs a new ShardSummaries.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ShardSummaries.$Properties);

            /** ShardSummaries shards. */
            shards: number[];

            /** ShardSummaries starts. */
            starts: number[];

            /** ShardSummaries ends. */
            ends: number[];

            /** ShardSummaries leaders. */
            leaders: number[];

            /** ShardSummaries approximateBytes. */
            approximateBytes: number[];

            /** ShardSummaries replicaCounts. */
            replicaCounts: number[];

            /** ShardSummaries nodes. */
            nodes: number[];

            /** ShardSummaries learners. */
            learners: number[];

            /** ShardSummaries leaderUnknown. */
            leaderUnknown: number[];

            /** ShardSummaries sizeUnknown. */
            sizeUnknown: number[];

            /**
             * Encodes the specified ShardSummaries message. Does not implicitly {@link ringkv.v1.ShardSummaries.verify|verify} messages.
             * @param message ShardSummaries message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ShardSummaries.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShardSummaries message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ShardSummaries & ringkv.v1.ShardSummaries.$Shape} ShardSummaries
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ShardSummaries & ringkv.v1.ShardSummaries.$Shape;
        }

        namespace ShardSummaries {

            /** Properties of a ShardSummaries. */
            interface $Properties {

                /** ShardSummaries shards */
                shards?: (number[]|null);

                /** ShardSummaries starts */
                starts?: (number[]|null);

                /** ShardSummaries ends */
                ends?: (number[]|null);

                /** ShardSummaries leaders */
                leaders?: (number[]|null);

                /** ShardSummaries approximateBytes */
                approximateBytes?: (number[]|null);

                /** ShardSummaries replicaCounts */
                replicaCounts?: (number[]|null);

                /** ShardSummaries nodes */
                nodes?: (number[]|null);

                /** ShardSummaries learners */
                learners?: (number[]|null);

                /** ShardSummaries leaderUnknown */
                leaderUnknown?: (number[]|null);

                /** ShardSummaries sizeUnknown */
                sizeUnknown?: (number[]|null);

            }

            /** Shape of a ShardSummaries. */
            type $Shape = ringkv.v1.ShardSummaries.$Properties;
        }

        /**
         * Properties of a SplitShardRequest.
         * @deprecated Use ringkv.v1.SplitShardRequest.$Properties instead.
         */
        interface ISplitShardRequest extends ringkv.v1.SplitShardRequest.$Properties {
        }

        /** Represents a SplitShardRequest. */
        class SplitShardRequest {

            /**
             * Constructs a new SplitShardRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.SplitShardRequest.$Properties);

            /** SplitShardRequest shard. */
            shard: number;

            /** SplitShardRequest token. */
            token?: (number|null);

            /** SplitShardRequest key. */
            key?: (ringkv.v1.KeyOfKeyspace.$Properties|null);

            /** SplitShardRequest plan. */
            plan: boolean;

            /** SplitShardRequest where. */
            where?: ("token"|"key");

            /**
             * Encodes the specified SplitShardRequest message. Does not implicitly {@link ringkv.v1.SplitShardRequest.verify|verify} messages.
             * @param message SplitShardRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.SplitShardRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SplitShardRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.SplitShardRequest & ringkv.v1.SplitShardRequest.$Shape} SplitShardRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.SplitShardRequest & ringkv.v1.SplitShardRequest.$Shape;
        }

        namespace SplitShardRequest {

            /** Properties of a SplitShardRequest. */
            interface $Properties {

                /** SplitShardRequest shard */
                shard?: (number|null);

                /** SplitShardRequest token */
                token?: (number|null);

                /** SplitShardRequest key */
                key?: (ringkv.v1.KeyOfKeyspace.$Properties|null);

                /** SplitShardRequest plan */
                plan?: (boolean|null);

                /** SplitShardRequest where */
                where?: ("token"|"key");

            }

            /** Narrowed shape of a SplitShardRequest. */
            type $Shape = {
              shard?: number|null;
              token?: number|null;
              key?: ringkv.v1.KeyOfKeyspace.$Shape|null;
              plan?: boolean|null;
            } & (
              ({ where?: undefined; token?: null; key?: null }|{ where?: "token"; token: number; key?: null }|{ where?: "key"; token?: null; key: ringkv.v1.KeyOfKeyspace.$Shape })
            );
        }

        /**
         * Properties of a RecoverShardRequest.
         * @deprecated Use ringkv.v1.RecoverShardRequest.$Properties instead.
         */
        interface IRecoverShardRequest extends ringkv.v1.RecoverShardRequest.$Properties {
        }

        /** Represents a RecoverShardRequest. */
        class RecoverShardRequest {

            /**
             * Constructs a new RecoverShardRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RecoverShardRequest.$Properties);

            /** RecoverShardRequest shard. */
            shard: number;

            /** RecoverShardRequest plan. */
            plan: boolean;

            /**
             * Encodes the specified RecoverShardRequest message. Does not implicitly {@link ringkv.v1.RecoverShardRequest.verify|verify} messages.
             * @param message RecoverShardRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RecoverShardRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RecoverShardRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RecoverShardRequest & ringkv.v1.RecoverShardRequest.$Shape} RecoverShardRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RecoverShardRequest & ringkv.v1.RecoverShardRequest.$Shape;
        }

        namespace RecoverShardRequest {

            /** Properties of a RecoverShardRequest. */
            interface $Properties {

                /** RecoverShardRequest shard */
                shard?: (number|null);

                /** RecoverShardRequest plan */
                plan?: (boolean|null);

            }

            /** Shape of a RecoverShardRequest. */
            type $Shape = ringkv.v1.RecoverShardRequest.$Properties;
        }

        /**
         * Properties of a RecoverShardResponse.
         * @deprecated Use ringkv.v1.RecoverShardResponse.$Properties instead.
         */
        interface IRecoverShardResponse extends ringkv.v1.RecoverShardResponse.$Properties {
        }

        /** Represents a RecoverShardResponse. */
        class RecoverShardResponse {

            /**
             * Constructs a new RecoverShardResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RecoverShardResponse.$Properties);

            /** RecoverShardResponse shard. */
            shard: number;

            /** RecoverShardResponse survivors. */
            survivors: ringkv.v1.SurvivingReplica.$Properties[];

            /** RecoverShardResponse lost. */
            lost: number[];

            /** RecoverShardResponse refusal. */
            refusal: string;

            /** RecoverShardResponse heir. */
            heir: number;

            /** RecoverShardResponse replaced. */
            replaced: boolean;

            /**
             * Encodes the specified RecoverShardResponse message. Does not implicitly {@link ringkv.v1.RecoverShardResponse.verify|verify} messages.
             * @param message RecoverShardResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RecoverShardResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RecoverShardResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RecoverShardResponse & ringkv.v1.RecoverShardResponse.$Shape} RecoverShardResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RecoverShardResponse & ringkv.v1.RecoverShardResponse.$Shape;
        }

        namespace RecoverShardResponse {

            /** Properties of a RecoverShardResponse. */
            interface $Properties {

                /** RecoverShardResponse shard */
                shard?: (number|null);

                /** RecoverShardResponse survivors */
                survivors?: (ringkv.v1.SurvivingReplica.$Properties[]|null);

                /** RecoverShardResponse lost */
                lost?: (number[]|null);

                /** RecoverShardResponse refusal */
                refusal?: (string|null);

                /** RecoverShardResponse heir */
                heir?: (number|null);

                /** RecoverShardResponse replaced */
                replaced?: (boolean|null);

            }

            /** Shape of a RecoverShardResponse. */
            type $Shape = ringkv.v1.RecoverShardResponse.$Properties;
        }

        /**
         * Properties of a SurvivingReplica.
         * @deprecated Use ringkv.v1.SurvivingReplica.$Properties instead.
         */
        interface ISurvivingReplica extends ringkv.v1.SurvivingReplica.$Properties {
        }

        /** Represents a SurvivingReplica. */
        class SurvivingReplica {

            /**
             * Constructs a new SurvivingReplica.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.SurvivingReplica.$Properties);

            /** SurvivingReplica node. */
            node: number;

            /** SurvivingReplica replica. */
            replica: number;

            /** SurvivingReplica lastTerm. */
            lastTerm: number;

            /** SurvivingReplica lastIndex. */
            lastIndex: number;

            /** SurvivingReplica committed. */
            committed: number;

            /** SurvivingReplica applied. */
            applied: number;

            /** SurvivingReplica joint. */
            joint: boolean;

            /** SurvivingReplica completeUpTo. */
            completeUpTo: number;

            /** SurvivingReplica undecided. */
            undecided: ringkv.v1.UndecidedTransaction.$Properties[];

            /**
             * Encodes the specified SurvivingReplica message. Does not implicitly {@link ringkv.v1.SurvivingReplica.verify|verify} messages.
             * @param message SurvivingReplica message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.SurvivingReplica.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SurvivingReplica message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.SurvivingReplica & ringkv.v1.SurvivingReplica.$Shape} SurvivingReplica
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.SurvivingReplica & ringkv.v1.SurvivingReplica.$Shape;
        }

        namespace SurvivingReplica {

            /** Properties of a SurvivingReplica. */
            interface $Properties {

                /** SurvivingReplica node */
                node?: (number|null);

                /** SurvivingReplica replica */
                replica?: (number|null);

                /** SurvivingReplica lastTerm */
                lastTerm?: (number|null);

                /** SurvivingReplica lastIndex */
                lastIndex?: (number|null);

                /** SurvivingReplica committed */
                committed?: (number|null);

                /** SurvivingReplica applied */
                applied?: (number|null);

                /** SurvivingReplica joint */
                joint?: (boolean|null);

                /** SurvivingReplica completeUpTo */
                completeUpTo?: (number|null);

                /** SurvivingReplica undecided */
                undecided?: (ringkv.v1.UndecidedTransaction.$Properties[]|null);

            }

            /** Shape of a SurvivingReplica. */
            type $Shape = ringkv.v1.SurvivingReplica.$Properties;
        }

        /**
         * Properties of an UndecidedTransaction.
         * @deprecated Use ringkv.v1.UndecidedTransaction.$Properties instead.
         */
        interface IUndecidedTransaction extends ringkv.v1.UndecidedTransaction.$Properties {
        }

        /** Represents an UndecidedTransaction. */
        class UndecidedTransaction {

            /**
             * Constructs a new UndecidedTransaction.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.UndecidedTransaction.$Properties);

            /** UndecidedTransaction shard. */
            shard: number;

            /** UndecidedTransaction client. */
            client: string;

            /** UndecidedTransaction sequence. */
            sequence: number;

            /** UndecidedTransaction expiry. */
            expiry: number;

            /** UndecidedTransaction preparedAt. */
            preparedAt: number;

            /** UndecidedTransaction token. */
            token: number;

            /** UndecidedTransaction keys. */
            keys: Uint8Array[];

            /** UndecidedTransaction keyCount. */
            keyCount: number;

            /**
             * Encodes the specified UndecidedTransaction message. Does not implicitly {@link ringkv.v1.UndecidedTransaction.verify|verify} messages.
             * @param message UndecidedTransaction message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.UndecidedTransaction.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an UndecidedTransaction message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.UndecidedTransaction & ringkv.v1.UndecidedTransaction.$Shape} UndecidedTransaction
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.UndecidedTransaction & ringkv.v1.UndecidedTransaction.$Shape;
        }

        namespace UndecidedTransaction {

            /** Properties of an UndecidedTransaction. */
            interface $Properties {

                /** UndecidedTransaction shard */
                shard?: (number|null);

                /** UndecidedTransaction client */
                client?: (string|null);

                /** UndecidedTransaction sequence */
                sequence?: (number|null);

                /** UndecidedTransaction expiry */
                expiry?: (number|null);

                /** UndecidedTransaction preparedAt */
                preparedAt?: (number|null);

                /** UndecidedTransaction token */
                token?: (number|null);

                /** UndecidedTransaction keys */
                keys?: (Uint8Array[]|null);

                /** UndecidedTransaction keyCount */
                keyCount?: (number|null);

            }

            /** Shape of an UndecidedTransaction. */
            type $Shape = ringkv.v1.UndecidedTransaction.$Properties;
        }

        /**
         * Properties of a ListUndecidedRequest.
         * @deprecated Use ringkv.v1.ListUndecidedRequest.$Properties instead.
         */
        interface IListUndecidedRequest extends ringkv.v1.ListUndecidedRequest.$Properties {
        }

        /** Represents a ListUndecidedRequest. */
        class ListUndecidedRequest {

            /**
             * Constructs a new ListUndecidedRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListUndecidedRequest.$Properties);

            /**
             * Encodes the specified ListUndecidedRequest message. Does not implicitly {@link ringkv.v1.ListUndecidedRequest.verify|verify} messages.
             * @param message ListUndecidedRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListUndecidedRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListUndecidedRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListUndecidedRequest & ringkv.v1.ListUndecidedRequest.$Shape} ListUndecidedRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListUndecidedRequest & ringkv.v1.ListUndecidedRequest.$Shape;
        }

        namespace ListUndecidedRequest {

            /** Properties of a ListUndecidedRequest. */
            interface $Properties {

            }

            /** Shape of a ListUndecidedRequest. */
            type $Shape = ringkv.v1.ListUndecidedRequest.$Properties;
        }

        /**
         * Properties of a ListUndecidedResponse.
         * @deprecated Use ringkv.v1.ListUndecidedResponse.$Properties instead.
         */
        interface IListUndecidedResponse extends ringkv.v1.ListUndecidedResponse.$Properties {
        }

        /** Represents a ListUndecidedResponse. */
        class ListUndecidedResponse {

            /**
             * Constructs a new ListUndecidedResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListUndecidedResponse.$Properties);

            /** ListUndecidedResponse transactions. */
            transactions: ringkv.v1.UndecidedTransaction.$Properties[];

            /** ListUndecidedResponse silent. */
            silent: number[];

            /**
             * Encodes the specified ListUndecidedResponse message. Does not implicitly {@link ringkv.v1.ListUndecidedResponse.verify|verify} messages.
             * @param message ListUndecidedResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListUndecidedResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListUndecidedResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListUndecidedResponse & ringkv.v1.ListUndecidedResponse.$Shape} ListUndecidedResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListUndecidedResponse & ringkv.v1.ListUndecidedResponse.$Shape;
        }

        namespace ListUndecidedResponse {

            /** Properties of a ListUndecidedResponse. */
            interface $Properties {

                /** ListUndecidedResponse transactions */
                transactions?: (ringkv.v1.UndecidedTransaction.$Properties[]|null);

                /** ListUndecidedResponse silent */
                silent?: (number[]|null);

            }

            /** Shape of a ListUndecidedResponse. */
            type $Shape = ringkv.v1.ListUndecidedResponse.$Properties;
        }

        /**
         * Properties of a DecideTransactionRequest.
         * @deprecated Use ringkv.v1.DecideTransactionRequest.$Properties instead.
         */
        interface IDecideTransactionRequest extends ringkv.v1.DecideTransactionRequest.$Properties {
        }

        /** Represents a DecideTransactionRequest. */
        class DecideTransactionRequest {

            /**
             * Constructs a new DecideTransactionRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.DecideTransactionRequest.$Properties);

            /** DecideTransactionRequest client. */
            client: string;

            /** DecideTransactionRequest sequence. */
            sequence: number;

            /** DecideTransactionRequest commit. */
            commit: boolean;

            /**
             * Encodes the specified DecideTransactionRequest message. Does not implicitly {@link ringkv.v1.DecideTransactionRequest.verify|verify} messages.
             * @param message DecideTransactionRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.DecideTransactionRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DecideTransactionRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.DecideTransactionRequest & ringkv.v1.DecideTransactionRequest.$Shape} DecideTransactionRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.DecideTransactionRequest & ringkv.v1.DecideTransactionRequest.$Shape;
        }

        namespace DecideTransactionRequest {

            /** Properties of a DecideTransactionRequest. */
            interface $Properties {

                /** DecideTransactionRequest client */
                client?: (string|null);

                /** DecideTransactionRequest sequence */
                sequence?: (number|null);

                /** DecideTransactionRequest commit */
                commit?: (boolean|null);

            }

            /** Shape of a DecideTransactionRequest. */
            type $Shape = ringkv.v1.DecideTransactionRequest.$Properties;
        }

        /**
         * Properties of a DecideTransactionResponse.
         * @deprecated Use ringkv.v1.DecideTransactionResponse.$Properties instead.
         */
        interface IDecideTransactionResponse extends ringkv.v1.DecideTransactionResponse.$Properties {
        }

        /** Represents a DecideTransactionResponse. */
        class DecideTransactionResponse {

            /**
             * Constructs a new DecideTransactionResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.DecideTransactionResponse.$Properties);

            /** DecideTransactionResponse shards. */
            shards: number[];

            /**
             * Encodes the specified DecideTransactionResponse message. Does not implicitly {@link ringkv.v1.DecideTransactionResponse.verify|verify} messages.
             * @param message DecideTransactionResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.DecideTransactionResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DecideTransactionResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.DecideTransactionResponse & ringkv.v1.DecideTransactionResponse.$Shape} DecideTransactionResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.DecideTransactionResponse & ringkv.v1.DecideTransactionResponse.$Shape;
        }

        namespace DecideTransactionResponse {

            /** Properties of a DecideTransactionResponse. */
            interface $Properties {

                /** DecideTransactionResponse shards */
                shards?: (number[]|null);

            }

            /** Shape of a DecideTransactionResponse. */
            type $Shape = ringkv.v1.DecideTransactionResponse.$Properties;
        }

        /**
         * Properties of a CheckShardRequest.
         * @deprecated Use ringkv.v1.CheckShardRequest.$Properties instead.
         */
        interface ICheckShardRequest extends ringkv.v1.CheckShardRequest.$Properties {
        }

        /** Represents a CheckShardRequest. */
        class CheckShardRequest {

            /**
             * Constructs a new CheckShardRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.CheckShardRequest.$Properties);

            /** CheckShardRequest shard. */
            shard: number;

            /** CheckShardRequest check. */
            check: number;

            /**
             * Encodes the specified CheckShardRequest message. Does not implicitly {@link ringkv.v1.CheckShardRequest.verify|verify} messages.
             * @param message CheckShardRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.CheckShardRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a CheckShardRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.CheckShardRequest & ringkv.v1.CheckShardRequest.$Shape} CheckShardRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.CheckShardRequest & ringkv.v1.CheckShardRequest.$Shape;
        }

        namespace CheckShardRequest {

            /** Properties of a CheckShardRequest. */
            interface $Properties {

                /** CheckShardRequest shard */
                shard?: (number|null);

                /** CheckShardRequest check */
                check?: (number|null);

            }

            /** Shape of a CheckShardRequest. */
            type $Shape = ringkv.v1.CheckShardRequest.$Properties;
        }

        /**
         * Properties of a CheckShardResponse.
         * @deprecated Use ringkv.v1.CheckShardResponse.$Properties instead.
         */
        interface ICheckShardResponse extends ringkv.v1.CheckShardResponse.$Properties {
        }

        /** Represents a CheckShardResponse. */
        class CheckShardResponse {

            /**
             * Constructs a new CheckShardResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.CheckShardResponse.$Properties);

            /** CheckShardResponse shard. */
            shard: number;

            /** CheckShardResponse check. */
            check: number;

            /** CheckShardResponse state. */
            state: string;

            /** CheckShardResponse reason. */
            reason: string;

            /** CheckShardResponse ranges. */
            ranges: number;

            /** CheckShardResponse versions. */
            versions: number;

            /** CheckShardResponse bytes. */
            bytes: number;

            /** CheckShardResponse replicas. */
            replicas: ringkv.v1.CheckedReplica.$Properties[];

            /** CheckShardResponse differences. */
            differences: ringkv.v1.ReplicaDifference.$Properties[];

            /**
             * Encodes the specified CheckShardResponse message. Does not implicitly {@link ringkv.v1.CheckShardResponse.verify|verify} messages.
             * @param message CheckShardResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.CheckShardResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a CheckShardResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.CheckShardResponse & ringkv.v1.CheckShardResponse.$Shape} CheckShardResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.CheckShardResponse & ringkv.v1.CheckShardResponse.$Shape;
        }

        namespace CheckShardResponse {

            /** Properties of a CheckShardResponse. */
            interface $Properties {

                /** CheckShardResponse shard */
                shard?: (number|null);

                /** CheckShardResponse check */
                check?: (number|null);

                /** CheckShardResponse state */
                state?: (string|null);

                /** CheckShardResponse reason */
                reason?: (string|null);

                /** CheckShardResponse ranges */
                ranges?: (number|null);

                /** CheckShardResponse versions */
                versions?: (number|null);

                /** CheckShardResponse bytes */
                bytes?: (number|null);

                /** CheckShardResponse replicas */
                replicas?: (ringkv.v1.CheckedReplica.$Properties[]|null);

                /** CheckShardResponse differences */
                differences?: (ringkv.v1.ReplicaDifference.$Properties[]|null);

            }

            /** Shape of a CheckShardResponse. */
            type $Shape = ringkv.v1.CheckShardResponse.$Properties;
        }

        /**
         * Properties of a CheckedReplica.
         * @deprecated Use ringkv.v1.CheckedReplica.$Properties instead.
         */
        interface ICheckedReplica extends ringkv.v1.CheckedReplica.$Properties {
        }

        /** Represents a CheckedReplica. */
        class CheckedReplica {

            /**
             * Constructs a new CheckedReplica.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.CheckedReplica.$Properties);

            /** CheckedReplica node. */
            node: number;

            /** CheckedReplica state. */
            state: string;

            /**
             * Encodes the specified CheckedReplica message. Does not implicitly {@link ringkv.v1.CheckedReplica.verify|verify} messages.
             * @param message CheckedReplica message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.CheckedReplica.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a CheckedReplica message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.CheckedReplica & ringkv.v1.CheckedReplica.$Shape} CheckedReplica
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.CheckedReplica & ringkv.v1.CheckedReplica.$Shape;
        }

        namespace CheckedReplica {

            /** Properties of a CheckedReplica. */
            interface $Properties {

                /** CheckedReplica node */
                node?: (number|null);

                /** CheckedReplica state */
                state?: (string|null);

            }

            /** Shape of a CheckedReplica. */
            type $Shape = ringkv.v1.CheckedReplica.$Properties;
        }

        /**
         * Properties of a ReplicaDifference.
         * @deprecated Use ringkv.v1.ReplicaDifference.$Properties instead.
         */
        interface IReplicaDifference extends ringkv.v1.ReplicaDifference.$Properties {
        }

        /** Represents a ReplicaDifference. */
        class ReplicaDifference {

            /**
             * Constructs a new ReplicaDifference.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ReplicaDifference.$Properties);

            /** ReplicaDifference keyspace. */
            keyspace: number;

            /** ReplicaDifference first. */
            first: Uint8Array;

            /** ReplicaDifference last. */
            last: Uint8Array;

            /** ReplicaDifference nodes. */
            nodes: number[];

            /**
             * Encodes the specified ReplicaDifference message. Does not implicitly {@link ringkv.v1.ReplicaDifference.verify|verify} messages.
             * @param message ReplicaDifference message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ReplicaDifference.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReplicaDifference message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ReplicaDifference & ringkv.v1.ReplicaDifference.$Shape} ReplicaDifference
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ReplicaDifference & ringkv.v1.ReplicaDifference.$Shape;
        }

        namespace ReplicaDifference {

            /** Properties of a ReplicaDifference. */
            interface $Properties {

                /** ReplicaDifference keyspace */
                keyspace?: (number|null);

                /** ReplicaDifference first */
                first?: (Uint8Array|null);

                /** ReplicaDifference last */
                last?: (Uint8Array|null);

                /** ReplicaDifference nodes */
                nodes?: (number[]|null);

            }

            /** Shape of a ReplicaDifference. */
            type $Shape = ringkv.v1.ReplicaDifference.$Properties;
        }

        /**
         * Properties of a KeyOfKeyspace.
         * @deprecated Use ringkv.v1.KeyOfKeyspace.$Properties instead.
         */
        interface IKeyOfKeyspace extends ringkv.v1.KeyOfKeyspace.$Properties {
        }

        /** Represents a KeyOfKeyspace. */
        class KeyOfKeyspace {

            /**
             * Constructs a new KeyOfKeyspace.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.KeyOfKeyspace.$Properties);

            /** KeyOfKeyspace keyspace. */
            keyspace: string;

            /** KeyOfKeyspace key. */
            key: Uint8Array;

            /**
             * Encodes the specified KeyOfKeyspace message. Does not implicitly {@link ringkv.v1.KeyOfKeyspace.verify|verify} messages.
             * @param message KeyOfKeyspace message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.KeyOfKeyspace.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a KeyOfKeyspace message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.KeyOfKeyspace & ringkv.v1.KeyOfKeyspace.$Shape} KeyOfKeyspace
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.KeyOfKeyspace & ringkv.v1.KeyOfKeyspace.$Shape;
        }

        namespace KeyOfKeyspace {

            /** Properties of a KeyOfKeyspace. */
            interface $Properties {

                /** KeyOfKeyspace keyspace */
                keyspace?: (string|null);

                /** KeyOfKeyspace key */
                key?: (Uint8Array|null);

            }

            /** Shape of a KeyOfKeyspace. */
            type $Shape = ringkv.v1.KeyOfKeyspace.$Properties;
        }

        /**
         * Properties of a SplitShardResponse.
         * @deprecated Use ringkv.v1.SplitShardResponse.$Properties instead.
         */
        interface ISplitShardResponse extends ringkv.v1.SplitShardResponse.$Properties {
        }

        /** Represents a SplitShardResponse. */
        class SplitShardResponse {

            /**
             * Constructs a new SplitShardResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.SplitShardResponse.$Properties);

            /** SplitShardResponse shard. */
            shard: number;

            /** SplitShardResponse start. */
            start: number;

            /** SplitShardResponse token. */
            token: number;

            /** SplitShardResponse end. */
            end: number;

            /** SplitShardResponse approximateBytes. */
            approximateBytes: number;

            /** SplitShardResponse sizeUnknown. */
            sizeUnknown: boolean;

            /** SplitShardResponse replicas. */
            replicas: ringkv.v1.ReplicaInfo.$Properties[];

            /** SplitShardResponse operator. */
            operator?: (ringkv.v1.OperatorInfo.$Properties|null);

            /**
             * Encodes the specified SplitShardResponse message. Does not implicitly {@link ringkv.v1.SplitShardResponse.verify|verify} messages.
             * @param message SplitShardResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.SplitShardResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SplitShardResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.SplitShardResponse & ringkv.v1.SplitShardResponse.$Shape} SplitShardResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.SplitShardResponse & ringkv.v1.SplitShardResponse.$Shape;
        }

        namespace SplitShardResponse {

            /** Properties of a SplitShardResponse. */
            interface $Properties {

                /** SplitShardResponse shard */
                shard?: (number|null);

                /** SplitShardResponse start */
                start?: (number|null);

                /** SplitShardResponse token */
                token?: (number|null);

                /** SplitShardResponse end */
                end?: (number|null);

                /** SplitShardResponse approximateBytes */
                approximateBytes?: (number|null);

                /** SplitShardResponse sizeUnknown */
                sizeUnknown?: (boolean|null);

                /** SplitShardResponse replicas */
                replicas?: (ringkv.v1.ReplicaInfo.$Properties[]|null);

                /** SplitShardResponse operator */
                operator?: (ringkv.v1.OperatorInfo.$Properties|null);

            }

            /** Shape of a SplitShardResponse. */
            type $Shape = ringkv.v1.SplitShardResponse.$Properties;
        }

        /**
         * Properties of an OperatorInfo.
         * @deprecated Use ringkv.v1.OperatorInfo.$Properties instead.
         */
        interface IOperatorInfo extends ringkv.v1.OperatorInfo.$Properties {
        }

        /** Represents an OperatorInfo. */
        class OperatorInfo {

            /**
             * Constructs a new OperatorInfo.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.OperatorInfo.$Properties);

            /** OperatorInfo id. */
            id: number;

            /** OperatorInfo shard. */
            shard: number;

            /** OperatorInfo kind. */
            kind: string;

            /** OperatorInfo state. */
            state: string;

            /** OperatorInfo step. */
            step: string;

            /** OperatorInfo note. */
            note: string;

            /** OperatorInfo child. */
            child: number;

            /** OperatorInfo token. */
            token: number;

            /**
             * Encodes the specified OperatorInfo message. Does not implicitly {@link ringkv.v1.OperatorInfo.verify|verify} messages.
             * @param message OperatorInfo message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.OperatorInfo.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an OperatorInfo message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.OperatorInfo & ringkv.v1.OperatorInfo.$Shape} OperatorInfo
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.OperatorInfo & ringkv.v1.OperatorInfo.$Shape;
        }

        namespace OperatorInfo {

            /** Properties of an OperatorInfo. */
            interface $Properties {

                /** OperatorInfo id */
                id?: (number|null);

                /** OperatorInfo shard */
                shard?: (number|null);

                /** OperatorInfo kind */
                kind?: (string|null);

                /** OperatorInfo state */
                state?: (string|null);

                /** OperatorInfo step */
                step?: (string|null);

                /** OperatorInfo note */
                note?: (string|null);

                /** OperatorInfo child */
                child?: (number|null);

                /** OperatorInfo token */
                token?: (number|null);

            }

            /** Shape of an OperatorInfo. */
            type $Shape = ringkv.v1.OperatorInfo.$Properties;
        }

        /**
         * Properties of a ListKeyspacesRequest.
         * @deprecated Use ringkv.v1.ListKeyspacesRequest.$Properties instead.
         */
        interface IListKeyspacesRequest extends ringkv.v1.ListKeyspacesRequest.$Properties {
        }

        /** Represents a ListKeyspacesRequest. */
        class ListKeyspacesRequest {

            /**
             * Constructs a new ListKeyspacesRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListKeyspacesRequest.$Properties);

            /**
             * Encodes the specified ListKeyspacesRequest message. Does not implicitly {@link ringkv.v1.ListKeyspacesRequest.verify|verify} messages.
             * @param message ListKeyspacesRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListKeyspacesRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListKeyspacesRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListKeyspacesRequest & ringkv.v1.ListKeyspacesRequest.$Shape} ListKeyspacesRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListKeyspacesRequest & ringkv.v1.ListKeyspacesRequest.$Shape;
        }

        namespace ListKeyspacesRequest {

            /** Properties of a ListKeyspacesRequest. */
            interface $Properties {

            }

            /** Shape of a ListKeyspacesRequest. */
            type $Shape = ringkv.v1.ListKeyspacesRequest.$Properties;
        }

        /**
         * Properties of a KeyspaceInfo.
         * @deprecated Use ringkv.v1.KeyspaceInfo.$Properties instead.
         */
        interface IKeyspaceInfo extends ringkv.v1.KeyspaceInfo.$Properties {
        }

        /** Represents a KeyspaceInfo. */
        class KeyspaceInfo {

            /**
             * Constructs a new KeyspaceInfo.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.KeyspaceInfo.$Properties);

            /** KeyspaceInfo id. */
            id: number;

            /** KeyspaceInfo name. */
            name: string;

            /** KeyspaceInfo partition. */
            partition?: (ringkv.v1.PartitionRule.$Properties|null);

            /** KeyspaceInfo policy. */
            policy: ringkv.v1.ConflictPolicy;

            /** KeyspaceInfo retentionMs. */
            retentionMs: number;

            /** KeyspaceInfo quotaBytes. */
            quotaBytes: number;

            /** KeyspaceInfo createdAt. */
            createdAt: number;

            /** KeyspaceInfo existed. */
            existed: boolean;

            /** KeyspaceInfo keys. */
            keys: number;

            /** KeyspaceInfo bytes. */
            bytes: number;

            /** KeyspaceInfo historyBytes. */
            historyBytes: number;

            /** KeyspaceInfo full. */
            full: boolean;

            /** KeyspaceInfo writtenBytes. */
            writtenBytes: number;

            /** KeyspaceInfo writtenSeconds. */
            writtenSeconds: number;

            /** KeyspaceInfo usageUnknown. */
            usageUnknown: boolean;

            /** KeyspaceInfo formerHolders. */
            formerHolders: ringkv.v1.FormerHolder.$Properties[];

            /**
             * Encodes the specified KeyspaceInfo message. Does not implicitly {@link ringkv.v1.KeyspaceInfo.verify|verify} messages.
             * @param message KeyspaceInfo message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.KeyspaceInfo.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a KeyspaceInfo message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.KeyspaceInfo & ringkv.v1.KeyspaceInfo.$Shape} KeyspaceInfo
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.KeyspaceInfo & ringkv.v1.KeyspaceInfo.$Shape;
        }

        namespace KeyspaceInfo {

            /** Properties of a KeyspaceInfo. */
            interface $Properties {

                /** KeyspaceInfo id */
                id?: (number|null);

                /** KeyspaceInfo name */
                name?: (string|null);

                /** KeyspaceInfo partition */
                partition?: (ringkv.v1.PartitionRule.$Properties|null);

                /** KeyspaceInfo policy */
                policy?: (ringkv.v1.ConflictPolicy|null);

                /** KeyspaceInfo retentionMs */
                retentionMs?: (number|null);

                /** KeyspaceInfo quotaBytes */
                quotaBytes?: (number|null);

                /** KeyspaceInfo createdAt */
                createdAt?: (number|null);

                /** KeyspaceInfo existed */
                existed?: (boolean|null);

                /** KeyspaceInfo keys */
                keys?: (number|null);

                /** KeyspaceInfo bytes */
                bytes?: (number|null);

                /** KeyspaceInfo historyBytes */
                historyBytes?: (number|null);

                /** KeyspaceInfo full */
                full?: (boolean|null);

                /** KeyspaceInfo writtenBytes */
                writtenBytes?: (number|null);

                /** KeyspaceInfo writtenSeconds */
                writtenSeconds?: (number|null);

                /** KeyspaceInfo usageUnknown */
                usageUnknown?: (boolean|null);

                /** KeyspaceInfo formerHolders */
                formerHolders?: (ringkv.v1.FormerHolder.$Properties[]|null);

            }

            /** Shape of a KeyspaceInfo. */
            type $Shape = ringkv.v1.KeyspaceInfo.$Properties;
        }

        /**
         * Properties of a FormerHolder.
         * @deprecated Use ringkv.v1.FormerHolder.$Properties instead.
         */
        interface IFormerHolder extends ringkv.v1.FormerHolder.$Properties {
        }

        /** Represents a FormerHolder. */
        class FormerHolder {

            /**
             * Constructs a new FormerHolder.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.FormerHolder.$Properties);

            /** FormerHolder id. */
            id: number;

            /** FormerHolder until. */
            until: number;

            /**
             * Encodes the specified FormerHolder message. Does not implicitly {@link ringkv.v1.FormerHolder.verify|verify} messages.
             * @param message FormerHolder message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.FormerHolder.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a FormerHolder message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.FormerHolder & ringkv.v1.FormerHolder.$Shape} FormerHolder
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.FormerHolder & ringkv.v1.FormerHolder.$Shape;
        }

        namespace FormerHolder {

            /** Properties of a FormerHolder. */
            interface $Properties {

                /** FormerHolder id */
                id?: (number|null);

                /** FormerHolder until */
                until?: (number|null);

            }

            /** Shape of a FormerHolder. */
            type $Shape = ringkv.v1.FormerHolder.$Properties;
        }

        /**
         * Properties of a ListKeyspacesResponse.
         * @deprecated Use ringkv.v1.ListKeyspacesResponse.$Properties instead.
         */
        interface IListKeyspacesResponse extends ringkv.v1.ListKeyspacesResponse.$Properties {
        }

        /** Represents a ListKeyspacesResponse. */
        class ListKeyspacesResponse {

            /**
             * Constructs a new ListKeyspacesResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListKeyspacesResponse.$Properties);

            /** ListKeyspacesResponse keyspaces. */
            keyspaces: ringkv.v1.KeyspaceInfo.$Properties[];

            /**
             * Encodes the specified ListKeyspacesResponse message. Does not implicitly {@link ringkv.v1.ListKeyspacesResponse.verify|verify} messages.
             * @param message ListKeyspacesResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListKeyspacesResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListKeyspacesResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListKeyspacesResponse & ringkv.v1.ListKeyspacesResponse.$Shape} ListKeyspacesResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListKeyspacesResponse & ringkv.v1.ListKeyspacesResponse.$Shape;
        }

        namespace ListKeyspacesResponse {

            /** Properties of a ListKeyspacesResponse. */
            interface $Properties {

                /** ListKeyspacesResponse keyspaces */
                keyspaces?: (ringkv.v1.KeyspaceInfo.$Properties[]|null);

            }

            /** Shape of a ListKeyspacesResponse. */
            type $Shape = ringkv.v1.ListKeyspacesResponse.$Properties;
        }

        /**
         * Properties of a CreateKeyspaceRequest.
         * @deprecated Use ringkv.v1.CreateKeyspaceRequest.$Properties instead.
         */
        interface ICreateKeyspaceRequest extends ringkv.v1.CreateKeyspaceRequest.$Properties {
        }

        /** Represents a CreateKeyspaceRequest. */
        class CreateKeyspaceRequest {

            /**
             * Constructs a new CreateKeyspaceRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.CreateKeyspaceRequest.$Properties);

            /** CreateKeyspaceRequest name. */
            name: string;

            /** CreateKeyspaceRequest partition. */
            partition?: (ringkv.v1.PartitionRule.$Properties|null);

            /** CreateKeyspaceRequest policy. */
            policy: ringkv.v1.ConflictPolicy;

            /** CreateKeyspaceRequest retentionMs. */
            retentionMs: number;

            /** CreateKeyspaceRequest quotaBytes. */
            quotaBytes: number;

            /**
             * Encodes the specified CreateKeyspaceRequest message. Does not implicitly {@link ringkv.v1.CreateKeyspaceRequest.verify|verify} messages.
             * @param message CreateKeyspaceRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.CreateKeyspaceRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a CreateKeyspaceRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.CreateKeyspaceRequest & ringkv.v1.CreateKeyspaceRequest.$Shape} CreateKeyspaceRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.CreateKeyspaceRequest & ringkv.v1.CreateKeyspaceRequest.$Shape;
        }

        namespace CreateKeyspaceRequest {

            /** Properties of a CreateKeyspaceRequest. */
            interface $Properties {

                /** CreateKeyspaceRequest name */
                name?: (string|null);

                /** CreateKeyspaceRequest partition */
                partition?: (ringkv.v1.PartitionRule.$Properties|null);

                /** CreateKeyspaceRequest policy */
                policy?: (ringkv.v1.ConflictPolicy|null);

                /** CreateKeyspaceRequest retentionMs */
                retentionMs?: (number|null);

                /** CreateKeyspaceRequest quotaBytes */
                quotaBytes?: (number|null);

            }

            /** Shape of a CreateKeyspaceRequest. */
            type $Shape = ringkv.v1.CreateKeyspaceRequest.$Properties;
        }

        /**
         * Properties of an AlterKeyspaceRequest.
         * @deprecated Use ringkv.v1.AlterKeyspaceRequest.$Properties instead.
         */
        interface IAlterKeyspaceRequest extends ringkv.v1.AlterKeyspaceRequest.$Properties {
        }

        /** Represents an AlterKeyspaceRequest. */
        class AlterKeyspaceRequest {

            /**
             * Constructs a new AlterKeyspaceRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.AlterKeyspaceRequest.$Properties);

            /** AlterKeyspaceRequest name. */
            name: string;

            /** AlterKeyspaceRequest id. */
            id: number;

            /** AlterKeyspaceRequest policy. */
            policy: ringkv.v1.ConflictPolicy;

            /** AlterKeyspaceRequest retentionMs. */
            retentionMs?: (number|null);

            /** AlterKeyspaceRequest quotaBytes. */
            quotaBytes?: (number|null);

            /**
             * Encodes the specified AlterKeyspaceRequest message. Does not implicitly {@link ringkv.v1.AlterKeyspaceRequest.verify|verify} messages.
             * @param message AlterKeyspaceRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.AlterKeyspaceRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an AlterKeyspaceRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.AlterKeyspaceRequest & ringkv.v1.AlterKeyspaceRequest.$Shape} AlterKeyspaceRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.AlterKeyspaceRequest & ringkv.v1.AlterKeyspaceRequest.$Shape;
        }

        namespace AlterKeyspaceRequest {

            /** Properties of an AlterKeyspaceRequest. */
            interface $Properties {

                /** AlterKeyspaceRequest name */
                name?: (string|null);

                /** AlterKeyspaceRequest id */
                id?: (number|null);

                /** AlterKeyspaceRequest policy */
                policy?: (ringkv.v1.ConflictPolicy|null);

                /** AlterKeyspaceRequest retentionMs */
                retentionMs?: (number|null);

                /** AlterKeyspaceRequest quotaBytes */
                quotaBytes?: (number|null);

            }

            /** Shape of an AlterKeyspaceRequest. */
            type $Shape = ringkv.v1.AlterKeyspaceRequest.$Properties;
        }

        /**
         * Properties of a ShowKeyspaceRequest.
         * @deprecated Use ringkv.v1.ShowKeyspaceRequest.$Properties instead.
         */
        interface IShowKeyspaceRequest extends ringkv.v1.ShowKeyspaceRequest.$Properties {
        }

        /** Represents a ShowKeyspaceRequest. */
        class ShowKeyspaceRequest {

            /**
             * Constructs a new ShowKeyspaceRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ShowKeyspaceRequest.$Properties);

            /** ShowKeyspaceRequest name. */
            name: string;

            /**
             * Encodes the specified ShowKeyspaceRequest message. Does not implicitly {@link ringkv.v1.ShowKeyspaceRequest.verify|verify} messages.
             * @param message ShowKeyspaceRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ShowKeyspaceRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShowKeyspaceRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ShowKeyspaceRequest & ringkv.v1.ShowKeyspaceRequest.$Shape} ShowKeyspaceRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ShowKeyspaceRequest & ringkv.v1.ShowKeyspaceRequest.$Shape;
        }

        namespace ShowKeyspaceRequest {

            /** Properties of a ShowKeyspaceRequest. */
            interface $Properties {

                /** ShowKeyspaceRequest name */
                name?: (string|null);

            }

            /** Shape of a ShowKeyspaceRequest. */
            type $Shape = ringkv.v1.ShowKeyspaceRequest.$Properties;
        }

        /**
         * Properties of a KeyspaceShard.
         * @deprecated Use ringkv.v1.KeyspaceShard.$Properties instead.
         */
        interface IKeyspaceShard extends ringkv.v1.KeyspaceShard.$Properties {
        }

        /** Represents a KeyspaceShard. */
        class KeyspaceShard {

            /**
             * Constructs a new KeyspaceShard.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.KeyspaceShard.$Properties);

            /** KeyspaceShard shard. */
            shard: number;

            /** KeyspaceShard keys. */
            keys: number;

            /** KeyspaceShard bytes. */
            bytes: number;

            /** KeyspaceShard historyBytes. */
            historyBytes: number;

            /**
             * Encodes the specified KeyspaceShard message. Does not implicitly {@link ringkv.v1.KeyspaceShard.verify|verify} messages.
             * @param message KeyspaceShard message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.KeyspaceShard.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a KeyspaceShard message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.KeyspaceShard & ringkv.v1.KeyspaceShard.$Shape} KeyspaceShard
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.KeyspaceShard & ringkv.v1.KeyspaceShard.$Shape;
        }

        namespace KeyspaceShard {

            /** Properties of a KeyspaceShard. */
            interface $Properties {

                /** KeyspaceShard shard */
                shard?: (number|null);

                /** KeyspaceShard keys */
                keys?: (number|null);

                /** KeyspaceShard bytes */
                bytes?: (number|null);

                /** KeyspaceShard historyBytes */
                historyBytes?: (number|null);

            }

            /** Shape of a KeyspaceShard. */
            type $Shape = ringkv.v1.KeyspaceShard.$Properties;
        }

        /**
         * Properties of a ShowKeyspaceResponse.
         * @deprecated Use ringkv.v1.ShowKeyspaceResponse.$Properties instead.
         */
        interface IShowKeyspaceResponse extends ringkv.v1.ShowKeyspaceResponse.$Properties {
        }

        /** Represents a ShowKeyspaceResponse. */
        class ShowKeyspaceResponse {

            /**
             * Constructs a new ShowKeyspaceResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ShowKeyspaceResponse.$Properties);

            /** ShowKeyspaceResponse keyspace. */
            keyspace?: (ringkv.v1.KeyspaceInfo.$Properties|null);

            /** ShowKeyspaceResponse shards. */
            shards: ringkv.v1.KeyspaceShard.$Properties[];

            /**
             * Encodes the specified ShowKeyspaceResponse message. Does not implicitly {@link ringkv.v1.ShowKeyspaceResponse.verify|verify} messages.
             * @param message ShowKeyspaceResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ShowKeyspaceResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShowKeyspaceResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ShowKeyspaceResponse & ringkv.v1.ShowKeyspaceResponse.$Shape} ShowKeyspaceResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ShowKeyspaceResponse & ringkv.v1.ShowKeyspaceResponse.$Shape;
        }

        namespace ShowKeyspaceResponse {

            /** Properties of a ShowKeyspaceResponse. */
            interface $Properties {

                /** ShowKeyspaceResponse keyspace */
                keyspace?: (ringkv.v1.KeyspaceInfo.$Properties|null);

                /** ShowKeyspaceResponse shards */
                shards?: (ringkv.v1.KeyspaceShard.$Properties[]|null);

            }

            /** Shape of a ShowKeyspaceResponse. */
            type $Shape = ringkv.v1.ShowKeyspaceResponse.$Properties;
        }

        /**
         * Properties of a DropKeyspaceRequest.
         * @deprecated Use ringkv.v1.DropKeyspaceRequest.$Properties instead.
         */
        interface IDropKeyspaceRequest extends ringkv.v1.DropKeyspaceRequest.$Properties {
        }

        /** Represents a DropKeyspaceRequest. */
        class DropKeyspaceRequest {

            /**
             * Constructs a new DropKeyspaceRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.DropKeyspaceRequest.$Properties);

            /** DropKeyspaceRequest name. */
            name: string;

            /** DropKeyspaceRequest id. */
            id: number;

            /**
             * Encodes the specified DropKeyspaceRequest message. Does not implicitly {@link ringkv.v1.DropKeyspaceRequest.verify|verify} messages.
             * @param message DropKeyspaceRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.DropKeyspaceRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DropKeyspaceRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.DropKeyspaceRequest & ringkv.v1.DropKeyspaceRequest.$Shape} DropKeyspaceRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.DropKeyspaceRequest & ringkv.v1.DropKeyspaceRequest.$Shape;
        }

        namespace DropKeyspaceRequest {

            /** Properties of a DropKeyspaceRequest. */
            interface $Properties {

                /** DropKeyspaceRequest name */
                name?: (string|null);

                /** DropKeyspaceRequest id */
                id?: (number|null);

            }

            /** Shape of a DropKeyspaceRequest. */
            type $Shape = ringkv.v1.DropKeyspaceRequest.$Properties;
        }

        /**
         * Properties of a RenameKeyspaceRequest.
         * @deprecated Use ringkv.v1.RenameKeyspaceRequest.$Properties instead.
         */
        interface IRenameKeyspaceRequest extends ringkv.v1.RenameKeyspaceRequest.$Properties {
        }

        /** Represents a RenameKeyspaceRequest. */
        class RenameKeyspaceRequest {

            /**
             * Constructs a new RenameKeyspaceRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RenameKeyspaceRequest.$Properties);

            /** RenameKeyspaceRequest name. */
            name: string;

            /** RenameKeyspaceRequest id. */
            id: number;

            /** RenameKeyspaceRequest newName. */
            newName: string;

            /**
             * Encodes the specified RenameKeyspaceRequest message. Does not implicitly {@link ringkv.v1.RenameKeyspaceRequest.verify|verify} messages.
             * @param message RenameKeyspaceRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RenameKeyspaceRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RenameKeyspaceRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RenameKeyspaceRequest & ringkv.v1.RenameKeyspaceRequest.$Shape} RenameKeyspaceRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RenameKeyspaceRequest & ringkv.v1.RenameKeyspaceRequest.$Shape;
        }

        namespace RenameKeyspaceRequest {

            /** Properties of a RenameKeyspaceRequest. */
            interface $Properties {

                /** RenameKeyspaceRequest name */
                name?: (string|null);

                /** RenameKeyspaceRequest id */
                id?: (number|null);

                /** RenameKeyspaceRequest newName */
                newName?: (string|null);

            }

            /** Shape of a RenameKeyspaceRequest. */
            type $Shape = ringkv.v1.RenameKeyspaceRequest.$Properties;
        }

        /**
         * Properties of a TakeHoldRequest.
         * @deprecated Use ringkv.v1.TakeHoldRequest.$Properties instead.
         */
        interface ITakeHoldRequest extends ringkv.v1.TakeHoldRequest.$Properties {
        }

        /** Represents a TakeHoldRequest. */
        class TakeHoldRequest {

            /**
             * Constructs a new TakeHoldRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.TakeHoldRequest.$Properties);

            /** TakeHoldRequest keyspace. */
            keyspace: string;

            /** TakeHoldRequest readAt. */
            readAt: number;

            /** TakeHoldRequest purpose. */
            purpose: string;

            /** TakeHoldRequest lifeMs. */
            lifeMs: number;

            /**
             * Encodes the specified TakeHoldRequest message. Does not implicitly {@link ringkv.v1.TakeHoldRequest.verify|verify} messages.
             * @param message TakeHoldRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.TakeHoldRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TakeHoldRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.TakeHoldRequest & ringkv.v1.TakeHoldRequest.$Shape} TakeHoldRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.TakeHoldRequest & ringkv.v1.TakeHoldRequest.$Shape;
        }

        namespace TakeHoldRequest {

            /** Properties of a TakeHoldRequest. */
            interface $Properties {

                /** TakeHoldRequest keyspace */
                keyspace?: (string|null);

                /** TakeHoldRequest readAt */
                readAt?: (number|null);

                /** TakeHoldRequest purpose */
                purpose?: (string|null);

                /** TakeHoldRequest lifeMs */
                lifeMs?: (number|null);

            }

            /** Shape of a TakeHoldRequest. */
            type $Shape = ringkv.v1.TakeHoldRequest.$Properties;
        }

        /**
         * Properties of a HoldInfo.
         * @deprecated Use ringkv.v1.HoldInfo.$Properties instead.
         */
        interface IHoldInfo extends ringkv.v1.HoldInfo.$Properties {
        }

        /** Represents a HoldInfo. */
        class HoldInfo {

            /**
             * Constructs a new HoldInfo.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.HoldInfo.$Properties);

            /** HoldInfo id. */
            id: number;

            /** HoldInfo keyspace. */
            keyspace: string;

            /** HoldInfo readAt. */
            readAt: number;

            /** HoldInfo purpose. */
            purpose: string;

            /** HoldInfo takenAt. */
            takenAt: number;

            /** HoldInfo expiresAt. */
            expiresAt: number;

            /**
             * Encodes the specified HoldInfo message. Does not implicitly {@link ringkv.v1.HoldInfo.verify|verify} messages.
             * @param message HoldInfo message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.HoldInfo.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a HoldInfo message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.HoldInfo & ringkv.v1.HoldInfo.$Shape} HoldInfo
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.HoldInfo & ringkv.v1.HoldInfo.$Shape;
        }

        namespace HoldInfo {

            /** Properties of a HoldInfo. */
            interface $Properties {

                /** HoldInfo id */
                id?: (number|null);

                /** HoldInfo keyspace */
                keyspace?: (string|null);

                /** HoldInfo readAt */
                readAt?: (number|null);

                /** HoldInfo purpose */
                purpose?: (string|null);

                /** HoldInfo takenAt */
                takenAt?: (number|null);

                /** HoldInfo expiresAt */
                expiresAt?: (number|null);

            }

            /** Shape of a HoldInfo. */
            type $Shape = ringkv.v1.HoldInfo.$Properties;
        }

        /**
         * Properties of a RenewHoldRequest.
         * @deprecated Use ringkv.v1.RenewHoldRequest.$Properties instead.
         */
        interface IRenewHoldRequest extends ringkv.v1.RenewHoldRequest.$Properties {
        }

        /** Represents a RenewHoldRequest. */
        class RenewHoldRequest {

            /**
             * Constructs a new RenewHoldRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RenewHoldRequest.$Properties);

            /** RenewHoldRequest id. */
            id: number;

            /** RenewHoldRequest lifeMs. */
            lifeMs: number;

            /**
             * Encodes the specified RenewHoldRequest message. Does not implicitly {@link ringkv.v1.RenewHoldRequest.verify|verify} messages.
             * @param message RenewHoldRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RenewHoldRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RenewHoldRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RenewHoldRequest & ringkv.v1.RenewHoldRequest.$Shape} RenewHoldRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RenewHoldRequest & ringkv.v1.RenewHoldRequest.$Shape;
        }

        namespace RenewHoldRequest {

            /** Properties of a RenewHoldRequest. */
            interface $Properties {

                /** RenewHoldRequest id */
                id?: (number|null);

                /** RenewHoldRequest lifeMs */
                lifeMs?: (number|null);

            }

            /** Shape of a RenewHoldRequest. */
            type $Shape = ringkv.v1.RenewHoldRequest.$Properties;
        }

        /**
         * Properties of a ReleaseHoldRequest.
         * @deprecated Use ringkv.v1.ReleaseHoldRequest.$Properties instead.
         */
        interface IReleaseHoldRequest extends ringkv.v1.ReleaseHoldRequest.$Properties {
        }

        /** Represents a ReleaseHoldRequest. */
        class ReleaseHoldRequest {

            /**
             * Constructs a new ReleaseHoldRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ReleaseHoldRequest.$Properties);

            /** ReleaseHoldRequest id. */
            id: number;

            /**
             * Encodes the specified ReleaseHoldRequest message. Does not implicitly {@link ringkv.v1.ReleaseHoldRequest.verify|verify} messages.
             * @param message ReleaseHoldRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ReleaseHoldRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReleaseHoldRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ReleaseHoldRequest & ringkv.v1.ReleaseHoldRequest.$Shape} ReleaseHoldRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ReleaseHoldRequest & ringkv.v1.ReleaseHoldRequest.$Shape;
        }

        namespace ReleaseHoldRequest {

            /** Properties of a ReleaseHoldRequest. */
            interface $Properties {

                /** ReleaseHoldRequest id */
                id?: (number|null);

            }

            /** Shape of a ReleaseHoldRequest. */
            type $Shape = ringkv.v1.ReleaseHoldRequest.$Properties;
        }

        /**
         * Properties of a ReleaseHoldResponse.
         * @deprecated Use ringkv.v1.ReleaseHoldResponse.$Properties instead.
         */
        interface IReleaseHoldResponse extends ringkv.v1.ReleaseHoldResponse.$Properties {
        }

        /** Represents a ReleaseHoldResponse. */
        class ReleaseHoldResponse {

            /**
             * Constructs a new ReleaseHoldResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ReleaseHoldResponse.$Properties);

            /**
             * Encodes the specified ReleaseHoldResponse message. Does not implicitly {@link ringkv.v1.ReleaseHoldResponse.verify|verify} messages.
             * @param message ReleaseHoldResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ReleaseHoldResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReleaseHoldResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ReleaseHoldResponse & ringkv.v1.ReleaseHoldResponse.$Shape} ReleaseHoldResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ReleaseHoldResponse & ringkv.v1.ReleaseHoldResponse.$Shape;
        }

        namespace ReleaseHoldResponse {

            /** Properties of a ReleaseHoldResponse. */
            interface $Properties {

            }

            /** Shape of a ReleaseHoldResponse. */
            type $Shape = ringkv.v1.ReleaseHoldResponse.$Properties;
        }

        /**
         * Properties of a ListHoldsRequest.
         * @deprecated Use ringkv.v1.ListHoldsRequest.$Properties instead.
         */
        interface IListHoldsRequest extends ringkv.v1.ListHoldsRequest.$Properties {
        }

        /** Represents a ListHoldsRequest. */
        class ListHoldsRequest {

            /**
             * Constructs a new ListHoldsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListHoldsRequest.$Properties);

            /**
             * Encodes the specified ListHoldsRequest message. Does not implicitly {@link ringkv.v1.ListHoldsRequest.verify|verify} messages.
             * @param message ListHoldsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListHoldsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListHoldsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListHoldsRequest & ringkv.v1.ListHoldsRequest.$Shape} ListHoldsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListHoldsRequest & ringkv.v1.ListHoldsRequest.$Shape;
        }

        namespace ListHoldsRequest {

            /** Properties of a ListHoldsRequest. */
            interface $Properties {

            }

            /** Shape of a ListHoldsRequest. */
            type $Shape = ringkv.v1.ListHoldsRequest.$Properties;
        }

        /**
         * Properties of a ListHoldsResponse.
         * @deprecated Use ringkv.v1.ListHoldsResponse.$Properties instead.
         */
        interface IListHoldsResponse extends ringkv.v1.ListHoldsResponse.$Properties {
        }

        /** Represents a ListHoldsResponse. */
        class ListHoldsResponse {

            /**
             * Constructs a new ListHoldsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListHoldsResponse.$Properties);

            /** ListHoldsResponse holds. */
            holds: ringkv.v1.HoldInfo.$Properties[];

            /**
             * Encodes the specified ListHoldsResponse message. Does not implicitly {@link ringkv.v1.ListHoldsResponse.verify|verify} messages.
             * @param message ListHoldsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListHoldsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListHoldsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListHoldsResponse & ringkv.v1.ListHoldsResponse.$Shape} ListHoldsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListHoldsResponse & ringkv.v1.ListHoldsResponse.$Shape;
        }

        namespace ListHoldsResponse {

            /** Properties of a ListHoldsResponse. */
            interface $Properties {

                /** ListHoldsResponse holds */
                holds?: (ringkv.v1.HoldInfo.$Properties[]|null);

            }

            /** Shape of a ListHoldsResponse. */
            type $Shape = ringkv.v1.ListHoldsResponse.$Properties;
        }

        /**
         * Properties of a ListSettingsRequest.
         * @deprecated Use ringkv.v1.ListSettingsRequest.$Properties instead.
         */
        interface IListSettingsRequest extends ringkv.v1.ListSettingsRequest.$Properties {
        }

        /** Represents a ListSettingsRequest. */
        class ListSettingsRequest {

            /**
             * Constructs a new ListSettingsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListSettingsRequest.$Properties);

            /**
             * Encodes the specified ListSettingsRequest message. Does not implicitly {@link ringkv.v1.ListSettingsRequest.verify|verify} messages.
             * @param message ListSettingsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListSettingsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListSettingsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListSettingsRequest & ringkv.v1.ListSettingsRequest.$Shape} ListSettingsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListSettingsRequest & ringkv.v1.ListSettingsRequest.$Shape;
        }

        namespace ListSettingsRequest {

            /** Properties of a ListSettingsRequest. */
            interface $Properties {

            }

            /** Shape of a ListSettingsRequest. */
            type $Shape = ringkv.v1.ListSettingsRequest.$Properties;
        }

        /**
         * Properties of a SettingInfo.
         * @deprecated Use ringkv.v1.SettingInfo.$Properties instead.
         */
        interface ISettingInfo extends ringkv.v1.SettingInfo.$Properties {
        }

        /** Represents a SettingInfo. */
        class SettingInfo {

            /**
             * Constructs a new SettingInfo.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.SettingInfo.$Properties);

            /** SettingInfo name. */
            name: string;

            /** SettingInfo value. */
            value: number;

            /** SettingInfo initial. */
            initial: number;

            /** SettingInfo least. */
            least: number;

            /** SettingInfo greatest. */
            greatest: number;

            /**
             * Encodes the specified SettingInfo message. Does not implicitly {@link ringkv.v1.SettingInfo.verify|verify} messages.
             * @param message SettingInfo message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.SettingInfo.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SettingInfo message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.SettingInfo & ringkv.v1.SettingInfo.$Shape} SettingInfo
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.SettingInfo & ringkv.v1.SettingInfo.$Shape;
        }

        namespace SettingInfo {

            /** Properties of a SettingInfo. */
            interface $Properties {

                /** SettingInfo name */
                name?: (string|null);

                /** SettingInfo value */
                value?: (number|null);

                /** SettingInfo initial */
                initial?: (number|null);

                /** SettingInfo least */
                least?: (number|null);

                /** SettingInfo greatest */
                greatest?: (number|null);

            }

            /** Shape of a SettingInfo. */
            type $Shape = ringkv.v1.SettingInfo.$Properties;
        }

        /**
         * Properties of a ListSettingsResponse.
         * @deprecated Use ringkv.v1.ListSettingsResponse.$Properties instead.
         */
        interface IListSettingsResponse extends ringkv.v1.ListSettingsResponse.$Properties {
        }

        /** Represents a ListSettingsResponse. */
        class ListSettingsResponse {

            /**
             * Constructs a new ListSettingsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListSettingsResponse.$Properties);

            /** ListSettingsResponse settings. */
            settings: ringkv.v1.SettingInfo.$Properties[];

            /**
             * Encodes the specified ListSettingsResponse message. Does not implicitly {@link ringkv.v1.ListSettingsResponse.verify|verify} messages.
             * @param message ListSettingsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListSettingsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListSettingsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListSettingsResponse & ringkv.v1.ListSettingsResponse.$Shape} ListSettingsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListSettingsResponse & ringkv.v1.ListSettingsResponse.$Shape;
        }

        namespace ListSettingsResponse {

            /** Properties of a ListSettingsResponse. */
            interface $Properties {

                /** ListSettingsResponse settings */
                settings?: (ringkv.v1.SettingInfo.$Properties[]|null);

            }

            /** Shape of a ListSettingsResponse. */
            type $Shape = ringkv.v1.ListSettingsResponse.$Properties;
        }

        /**
         * Properties of a NewSetting.
         * @deprecated Use ringkv.v1.NewSetting.$Properties instead.
         */
        interface INewSetting extends ringkv.v1.NewSetting.$Properties {
        }

        /** Represents a NewSetting. */
        class NewSetting {

            /**
             * Constructs a new NewSetting.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.NewSetting.$Properties);

            /** NewSetting name. */
            name: string;

            /** NewSetting value. */
            value: number;

            /**
             * Encodes the specified NewSetting message. Does not implicitly {@link ringkv.v1.NewSetting.verify|verify} messages.
             * @param message NewSetting message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.NewSetting.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a NewSetting message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.NewSetting & ringkv.v1.NewSetting.$Shape} NewSetting
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.NewSetting & ringkv.v1.NewSetting.$Shape;
        }

        namespace NewSetting {

            /** Properties of a NewSetting. */
            interface $Properties {

                /** NewSetting name */
                name?: (string|null);

                /** NewSetting value */
                value?: (number|null);

            }

            /** Shape of a NewSetting. */
            type $Shape = ringkv.v1.NewSetting.$Properties;
        }

        /**
         * Properties of a ChangeSettingsRequest.
         * @deprecated Use ringkv.v1.ChangeSettingsRequest.$Properties instead.
         */
        interface IChangeSettingsRequest extends ringkv.v1.ChangeSettingsRequest.$Properties {
        }

        /** Represents a ChangeSettingsRequest. */
        class ChangeSettingsRequest {

            /**
             * Constructs a new ChangeSettingsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ChangeSettingsRequest.$Properties);

            /** ChangeSettingsRequest settings. */
            settings: ringkv.v1.NewSetting.$Properties[];

            /** ChangeSettingsRequest plan. */
            plan: boolean;

            /**
             * Encodes the specified ChangeSettingsRequest message. Does not implicitly {@link ringkv.v1.ChangeSettingsRequest.verify|verify} messages.
             * @param message ChangeSettingsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ChangeSettingsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ChangeSettingsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ChangeSettingsRequest & ringkv.v1.ChangeSettingsRequest.$Shape} ChangeSettingsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ChangeSettingsRequest & ringkv.v1.ChangeSettingsRequest.$Shape;
        }

        namespace ChangeSettingsRequest {

            /** Properties of a ChangeSettingsRequest. */
            interface $Properties {

                /** ChangeSettingsRequest settings */
                settings?: (ringkv.v1.NewSetting.$Properties[]|null);

                /** ChangeSettingsRequest plan */
                plan?: (boolean|null);

            }

            /** Shape of a ChangeSettingsRequest. */
            type $Shape = ringkv.v1.ChangeSettingsRequest.$Properties;
        }

        /**
         * Properties of a SettingChange.
         * @deprecated Use ringkv.v1.SettingChange.$Properties instead.
         */
        interface ISettingChange extends ringkv.v1.SettingChange.$Properties {
        }

        /** Represents a SettingChange. */
        class SettingChange {

            /**
             * Constructs a new SettingChange.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.SettingChange.$Properties);

            /** SettingChange name. */
            name: string;

            /** SettingChange from. */
            from: number;

            /** SettingChange to. */
            to: number;

            /**
             * Encodes the specified SettingChange message. Does not implicitly {@link ringkv.v1.SettingChange.verify|verify} messages.
             * @param message SettingChange message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.SettingChange.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SettingChange message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.SettingChange & ringkv.v1.SettingChange.$Shape} SettingChange
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.SettingChange & ringkv.v1.SettingChange.$Shape;
        }

        namespace SettingChange {

            /** Properties of a SettingChange. */
            interface $Properties {

                /** SettingChange name */
                name?: (string|null);

                /** SettingChange from */
                from?: (number|null);

                /** SettingChange to */
                to?: (number|null);

            }

            /** Shape of a SettingChange. */
            type $Shape = ringkv.v1.SettingChange.$Properties;
        }

        /**
         * Properties of a ChangeSettingsResponse.
         * @deprecated Use ringkv.v1.ChangeSettingsResponse.$Properties instead.
         */
        interface IChangeSettingsResponse extends ringkv.v1.ChangeSettingsResponse.$Properties {
        }

        /** Represents a ChangeSettingsResponse. */
        class ChangeSettingsResponse {

            /**
             * Constructs a new ChangeSettingsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ChangeSettingsResponse.$Properties);

            /** ChangeSettingsResponse changes. */
            changes: ringkv.v1.SettingChange.$Properties[];

            /**
             * Encodes the specified ChangeSettingsResponse message. Does not implicitly {@link ringkv.v1.ChangeSettingsResponse.verify|verify} messages.
             * @param message ChangeSettingsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ChangeSettingsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ChangeSettingsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ChangeSettingsResponse & ringkv.v1.ChangeSettingsResponse.$Shape} ChangeSettingsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ChangeSettingsResponse & ringkv.v1.ChangeSettingsResponse.$Shape;
        }

        namespace ChangeSettingsResponse {

            /** Properties of a ChangeSettingsResponse. */
            interface $Properties {

                /** ChangeSettingsResponse changes */
                changes?: (ringkv.v1.SettingChange.$Properties[]|null);

            }

            /** Shape of a ChangeSettingsResponse. */
            type $Shape = ringkv.v1.ChangeSettingsResponse.$Properties;
        }

        /**
         * Properties of a DrainNodeRequest.
         * @deprecated Use ringkv.v1.DrainNodeRequest.$Properties instead.
         */
        interface IDrainNodeRequest extends ringkv.v1.DrainNodeRequest.$Properties {
        }

        /** Represents a DrainNodeRequest. */
        class DrainNodeRequest {

            /**
             * Constructs a new DrainNodeRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.DrainNodeRequest.$Properties);

            /** DrainNodeRequest node. */
            node: number;

            /** DrainNodeRequest remove. */
            remove: boolean;

            /** DrainNodeRequest lost. */
            lost: boolean;

            /** DrainNodeRequest plan. */
            plan: boolean;

            /** DrainNodeRequest by. */
            by: string;

            /** DrainNodeRequest together. */
            together: number[];

            /**
             * Encodes the specified DrainNodeRequest message. Does not implicitly {@link ringkv.v1.DrainNodeRequest.verify|verify} messages.
             * @param message DrainNodeRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.DrainNodeRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DrainNodeRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.DrainNodeRequest & ringkv.v1.DrainNodeRequest.$Shape} DrainNodeRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.DrainNodeRequest & ringkv.v1.DrainNodeRequest.$Shape;
        }

        namespace DrainNodeRequest {

            /** Properties of a DrainNodeRequest. */
            interface $Properties {

                /** DrainNodeRequest node */
                node?: (number|null);

                /** DrainNodeRequest remove */
                remove?: (boolean|null);

                /** DrainNodeRequest lost */
                lost?: (boolean|null);

                /** DrainNodeRequest plan */
                plan?: (boolean|null);

                /** DrainNodeRequest by */
                by?: (string|null);

                /** DrainNodeRequest together */
                together?: (number[]|null);

            }

            /** Shape of a DrainNodeRequest. */
            type $Shape = ringkv.v1.DrainNodeRequest.$Properties;
        }

        /**
         * Properties of a PlannedTask.
         * @deprecated Use ringkv.v1.PlannedTask.$Properties instead.
         */
        interface IPlannedTask extends ringkv.v1.PlannedTask.$Properties {
        }

        /** Represents a PlannedTask. */
        class PlannedTask {

            /**
             * Constructs a new PlannedTask.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.PlannedTask.$Properties);

            /** PlannedTask task. */
            task?: (ringkv.v1.TaskInfo.$Properties|null);

            /** PlannedTask existed. */
            existed: boolean;

            /** PlannedTask nothing. */
            nothing: string;

            /** PlannedTask plan. */
            plan: string;

            /** PlannedTask moves. */
            moves: ringkv.v1.PlannedMove.$Properties[];

            /** PlannedTask bytes. */
            bytes: number;

            /** PlannedTask failuresBefore. */
            failuresBefore: number;

            /** PlannedTask failuresDuring. */
            failuresDuring: number;

            /** PlannedTask failuresAfter. */
            failuresAfter: number;

            /** PlannedTask seconds. */
            seconds: number;

            /** PlannedTask warnings. */
            warnings: string[];

            /**
             * Encodes the specified PlannedTask message. Does not implicitly {@link ringkv.v1.PlannedTask.verify|verify} messages.
             * @param message PlannedTask message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.PlannedTask.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PlannedTask message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.PlannedTask & ringkv.v1.PlannedTask.$Shape} PlannedTask
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.PlannedTask & ringkv.v1.PlannedTask.$Shape;
        }

        namespace PlannedTask {

            /** Properties of a PlannedTask. */
            interface $Properties {

                /** PlannedTask task */
                task?: (ringkv.v1.TaskInfo.$Properties|null);

                /** PlannedTask existed */
                existed?: (boolean|null);

                /** PlannedTask nothing */
                nothing?: (string|null);

                /** PlannedTask plan */
                plan?: (string|null);

                /** PlannedTask moves */
                moves?: (ringkv.v1.PlannedMove.$Properties[]|null);

                /** PlannedTask bytes */
                bytes?: (number|null);

                /** PlannedTask failuresBefore */
                failuresBefore?: (number|null);

                /** PlannedTask failuresDuring */
                failuresDuring?: (number|null);

                /** PlannedTask failuresAfter */
                failuresAfter?: (number|null);

                /** PlannedTask seconds */
                seconds?: (number|null);

                /** PlannedTask warnings */
                warnings?: (string[]|null);

            }

            /** Shape of a PlannedTask. */
            type $Shape = ringkv.v1.PlannedTask.$Properties;
        }

        /**
         * Properties of a PlannedMove.
         * @deprecated Use ringkv.v1.PlannedMove.$Properties instead.
         */
        interface IPlannedMove extends ringkv.v1.PlannedMove.$Properties {
        }

        /** Represents a PlannedMove. */
        class PlannedMove {

            /**
             * Constructs a new PlannedMove.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.PlannedMove.$Properties);

            /** PlannedMove shard. */
            shard: number;

            /** PlannedMove from. */
            from: number;

            /** PlannedMove to. */
            to: number;

            /** PlannedMove bytes. */
            bytes: number;

            /** PlannedMove removes. */
            removes: boolean;

            /**
             * Encodes the specified PlannedMove message. Does not implicitly {@link ringkv.v1.PlannedMove.verify|verify} messages.
             * @param message PlannedMove message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.PlannedMove.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PlannedMove message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.PlannedMove & ringkv.v1.PlannedMove.$Shape} PlannedMove
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.PlannedMove & ringkv.v1.PlannedMove.$Shape;
        }

        namespace PlannedMove {

            /** Properties of a PlannedMove. */
            interface $Properties {

                /** PlannedMove shard */
                shard?: (number|null);

                /** PlannedMove from */
                from?: (number|null);

                /** PlannedMove to */
                to?: (number|null);

                /** PlannedMove bytes */
                bytes?: (number|null);

                /** PlannedMove removes */
                removes?: (boolean|null);

            }

            /** Shape of a PlannedMove. */
            type $Shape = ringkv.v1.PlannedMove.$Properties;
        }

        /**
         * Properties of a RestNodeRequest.
         * @deprecated Use ringkv.v1.RestNodeRequest.$Properties instead.
         */
        interface IRestNodeRequest extends ringkv.v1.RestNodeRequest.$Properties {
        }

        /** Represents a RestNodeRequest. */
        class RestNodeRequest {

            /**
             * Constructs a new RestNodeRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RestNodeRequest.$Properties);

            /** RestNodeRequest node. */
            node: number;

            /** RestNodeRequest forMs. */
            forMs: number;

            /** RestNodeRequest plan. */
            plan: boolean;

            /**
             * Encodes the specified RestNodeRequest message. Does not implicitly {@link ringkv.v1.RestNodeRequest.verify|verify} messages.
             * @param message RestNodeRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RestNodeRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RestNodeRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RestNodeRequest & ringkv.v1.RestNodeRequest.$Shape} RestNodeRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RestNodeRequest & ringkv.v1.RestNodeRequest.$Shape;
        }

        namespace RestNodeRequest {

            /** Properties of a RestNodeRequest. */
            interface $Properties {

                /** RestNodeRequest node */
                node?: (number|null);

                /** RestNodeRequest forMs */
                forMs?: (number|null);

                /** RestNodeRequest plan */
                plan?: (boolean|null);

            }

            /** Shape of a RestNodeRequest. */
            type $Shape = ringkv.v1.RestNodeRequest.$Properties;
        }

        /**
         * Properties of a RestNodeResponse.
         * @deprecated Use ringkv.v1.RestNodeResponse.$Properties instead.
         */
        interface IRestNodeResponse extends ringkv.v1.RestNodeResponse.$Properties {
        }

        /** Represents a RestNodeResponse. */
        class RestNodeResponse {

            /**
             * Constructs a new RestNodeResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RestNodeResponse.$Properties);

            /** RestNodeResponse leaders. */
            leaders: number;

            /**
             * Encodes the specified RestNodeResponse message. Does not implicitly {@link ringkv.v1.RestNodeResponse.verify|verify} messages.
             * @param message RestNodeResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RestNodeResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RestNodeResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RestNodeResponse & ringkv.v1.RestNodeResponse.$Shape} RestNodeResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RestNodeResponse & ringkv.v1.RestNodeResponse.$Shape;
        }

        namespace RestNodeResponse {

            /** Properties of a RestNodeResponse. */
            interface $Properties {

                /** RestNodeResponse leaders */
                leaders?: (number|null);

            }

            /** Shape of a RestNodeResponse. */
            type $Shape = ringkv.v1.RestNodeResponse.$Properties;
        }

        /**
         * Properties of an UndrainNodeRequest.
         * @deprecated Use ringkv.v1.UndrainNodeRequest.$Properties instead.
         */
        interface IUndrainNodeRequest extends ringkv.v1.UndrainNodeRequest.$Properties {
        }

        /** Represents an UndrainNodeRequest. */
        class UndrainNodeRequest {

            /**
             * Constructs a new UndrainNodeRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.UndrainNodeRequest.$Properties);

            /** UndrainNodeRequest node. */
            node: number;

            /** UndrainNodeRequest plan. */
            plan: boolean;

            /**
             * Encodes the specified UndrainNodeRequest message. Does not implicitly {@link ringkv.v1.UndrainNodeRequest.verify|verify} messages.
             * @param message UndrainNodeRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.UndrainNodeRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an UndrainNodeRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.UndrainNodeRequest & ringkv.v1.UndrainNodeRequest.$Shape} UndrainNodeRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.UndrainNodeRequest & ringkv.v1.UndrainNodeRequest.$Shape;
        }

        namespace UndrainNodeRequest {

            /** Properties of an UndrainNodeRequest. */
            interface $Properties {

                /** UndrainNodeRequest node */
                node?: (number|null);

                /** UndrainNodeRequest plan */
                plan?: (boolean|null);

            }

            /** Shape of an UndrainNodeRequest. */
            type $Shape = ringkv.v1.UndrainNodeRequest.$Properties;
        }

        /**
         * Properties of an UndrainNodeResponse.
         * @deprecated Use ringkv.v1.UndrainNodeResponse.$Properties instead.
         */
        interface IUndrainNodeResponse extends ringkv.v1.UndrainNodeResponse.$Properties {
        }

        /** Represents an UndrainNodeResponse. */
        class UndrainNodeResponse {

            /**
             * Constructs a new UndrainNodeResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.UndrainNodeResponse.$Properties);

            /** UndrainNodeResponse task. */
            task: number;

            /** UndrainNodeResponse wasMember. */
            wasMember: boolean;

            /**
             * Encodes the specified UndrainNodeResponse message. Does not implicitly {@link ringkv.v1.UndrainNodeResponse.verify|verify} messages.
             * @param message UndrainNodeResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.UndrainNodeResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an UndrainNodeResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.UndrainNodeResponse & ringkv.v1.UndrainNodeResponse.$Shape} UndrainNodeResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.UndrainNodeResponse & ringkv.v1.UndrainNodeResponse.$Shape;
        }

        namespace UndrainNodeResponse {

            /** Properties of an UndrainNodeResponse. */
            interface $Properties {

                /** UndrainNodeResponse task */
                task?: (number|null);

                /** UndrainNodeResponse wasMember */
                wasMember?: (boolean|null);

            }

            /** Shape of an UndrainNodeResponse. */
            type $Shape = ringkv.v1.UndrainNodeResponse.$Properties;
        }

        /**
         * Properties of a CheckRemovalRequest.
         * @deprecated Use ringkv.v1.CheckRemovalRequest.$Properties instead.
         */
        interface ICheckRemovalRequest extends ringkv.v1.CheckRemovalRequest.$Properties {
        }

        /** Represents a CheckRemovalRequest. */
        class CheckRemovalRequest {

            /**
             * Constructs a new CheckRemovalRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.CheckRemovalRequest.$Properties);

            /** CheckRemovalRequest nodes. */
            nodes: number[];

            /**
             * Encodes the specified CheckRemovalRequest message. Does not implicitly {@link ringkv.v1.CheckRemovalRequest.verify|verify} messages.
             * @param message CheckRemovalRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.CheckRemovalRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a CheckRemovalRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.CheckRemovalRequest & ringkv.v1.CheckRemovalRequest.$Shape} CheckRemovalRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.CheckRemovalRequest & ringkv.v1.CheckRemovalRequest.$Shape;
        }

        namespace CheckRemovalRequest {

            /** Properties of a CheckRemovalRequest. */
            interface $Properties {

                /** CheckRemovalRequest nodes */
                nodes?: (number[]|null);

            }

            /** Shape of a CheckRemovalRequest. */
            type $Shape = ringkv.v1.CheckRemovalRequest.$Properties;
        }

        /**
         * Properties of a CheckRemovalResponse.
         * @deprecated Use ringkv.v1.CheckRemovalResponse.$Properties instead.
         */
        interface ICheckRemovalResponse extends ringkv.v1.CheckRemovalResponse.$Properties {
        }

        /** Represents a CheckRemovalResponse. */
        class CheckRemovalResponse {

            /**
             * Constructs a new CheckRemovalResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.CheckRemovalResponse.$Properties);

            /** CheckRemovalResponse problems. */
            problems: ringkv.v1.RemovalProblem.$Properties[];

            /**
             * Encodes the specified CheckRemovalResponse message. Does not implicitly {@link ringkv.v1.CheckRemovalResponse.verify|verify} messages.
             * @param message CheckRemovalResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.CheckRemovalResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a CheckRemovalResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.CheckRemovalResponse & ringkv.v1.CheckRemovalResponse.$Shape} CheckRemovalResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.CheckRemovalResponse & ringkv.v1.CheckRemovalResponse.$Shape;
        }

        namespace CheckRemovalResponse {

            /** Properties of a CheckRemovalResponse. */
            interface $Properties {

                /** CheckRemovalResponse problems */
                problems?: (ringkv.v1.RemovalProblem.$Properties[]|null);

            }

            /** Shape of a CheckRemovalResponse. */
            type $Shape = ringkv.v1.CheckRemovalResponse.$Properties;
        }

        /**
         * Properties of a RemovalProblem.
         * @deprecated Use ringkv.v1.RemovalProblem.$Properties instead.
         */
        interface IRemovalProblem extends ringkv.v1.RemovalProblem.$Properties {
        }

        /** Represents a RemovalProblem. */
        class RemovalProblem {

            /**
             * Constructs a new RemovalProblem.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RemovalProblem.$Properties);

            /** RemovalProblem code. */
            code: string;

            /** RemovalProblem shard. */
            shard: number;

            /** RemovalProblem domain. */
            domain: string;

            /**
             * Encodes the specified RemovalProblem message. Does not implicitly {@link ringkv.v1.RemovalProblem.verify|verify} messages.
             * @param message RemovalProblem message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RemovalProblem.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RemovalProblem message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RemovalProblem & ringkv.v1.RemovalProblem.$Shape} RemovalProblem
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RemovalProblem & ringkv.v1.RemovalProblem.$Shape;
        }

        namespace RemovalProblem {

            /** Properties of a RemovalProblem. */
            interface $Properties {

                /** RemovalProblem code */
                code?: (string|null);

                /** RemovalProblem shard */
                shard?: (number|null);

                /** RemovalProblem domain */
                domain?: (string|null);

            }

            /** Shape of a RemovalProblem. */
            type $Shape = ringkv.v1.RemovalProblem.$Properties;
        }

        /**
         * Properties of a MoveReplicaRequest.
         * @deprecated Use ringkv.v1.MoveReplicaRequest.$Properties instead.
         */
        interface IMoveReplicaRequest extends ringkv.v1.MoveReplicaRequest.$Properties {
        }

        /** Represents a MoveReplicaRequest. */
        class MoveReplicaRequest {

            /**
             * Constructs a new MoveReplicaRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.MoveReplicaRequest.$Properties);

            /** MoveReplicaRequest shard. */
            shard: number;

            /** MoveReplicaRequest from. */
            from: number;

            /** MoveReplicaRequest to. */
            to: number;

            /** MoveReplicaRequest plan. */
            plan: boolean;

            /** MoveReplicaRequest by. */
            by: string;

            /**
             * Encodes the specified MoveReplicaRequest message. Does not implicitly {@link ringkv.v1.MoveReplicaRequest.verify|verify} messages.
             * @param message MoveReplicaRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.MoveReplicaRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a MoveReplicaRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.MoveReplicaRequest & ringkv.v1.MoveReplicaRequest.$Shape} MoveReplicaRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.MoveReplicaRequest & ringkv.v1.MoveReplicaRequest.$Shape;
        }

        namespace MoveReplicaRequest {

            /** Properties of a MoveReplicaRequest. */
            interface $Properties {

                /** MoveReplicaRequest shard */
                shard?: (number|null);

                /** MoveReplicaRequest from */
                from?: (number|null);

                /** MoveReplicaRequest to */
                to?: (number|null);

                /** MoveReplicaRequest plan */
                plan?: (boolean|null);

                /** MoveReplicaRequest by */
                by?: (string|null);

            }

            /** Shape of a MoveReplicaRequest. */
            type $Shape = ringkv.v1.MoveReplicaRequest.$Properties;
        }

        /**
         * Properties of a SetReplicasRequest.
         * @deprecated Use ringkv.v1.SetReplicasRequest.$Properties instead.
         */
        interface ISetReplicasRequest extends ringkv.v1.SetReplicasRequest.$Properties {
        }

        /** Represents a SetReplicasRequest. */
        class SetReplicasRequest {

            /**
             * Constructs a new SetReplicasRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.SetReplicasRequest.$Properties);

            /** SetReplicasRequest replicas. */
            replicas: number;

            /** SetReplicasRequest lower. */
            lower: boolean;

            /** SetReplicasRequest plan. */
            plan: boolean;

            /** SetReplicasRequest by. */
            by: string;

            /**
             * Encodes the specified SetReplicasRequest message. Does not implicitly {@link ringkv.v1.SetReplicasRequest.verify|verify} messages.
             * @param message SetReplicasRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.SetReplicasRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SetReplicasRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.SetReplicasRequest & ringkv.v1.SetReplicasRequest.$Shape} SetReplicasRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.SetReplicasRequest & ringkv.v1.SetReplicasRequest.$Shape;
        }

        namespace SetReplicasRequest {

            /** Properties of a SetReplicasRequest. */
            interface $Properties {

                /** SetReplicasRequest replicas */
                replicas?: (number|null);

                /** SetReplicasRequest lower */
                lower?: (boolean|null);

                /** SetReplicasRequest plan */
                plan?: (boolean|null);

                /** SetReplicasRequest by */
                by?: (string|null);

            }

            /** Shape of a SetReplicasRequest. */
            type $Shape = ringkv.v1.SetReplicasRequest.$Properties;
        }

        /**
         * Properties of a RebalanceRequest.
         * @deprecated Use ringkv.v1.RebalanceRequest.$Properties instead.
         */
        interface IRebalanceRequest extends ringkv.v1.RebalanceRequest.$Properties {
        }

        /** Represents a RebalanceRequest. */
        class RebalanceRequest {

            /**
             * Constructs a new RebalanceRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RebalanceRequest.$Properties);

            /** RebalanceRequest apply. */
            apply: string;

            /** RebalanceRequest by. */
            by: string;

            /**
             * Encodes the specified RebalanceRequest message. Does not implicitly {@link ringkv.v1.RebalanceRequest.verify|verify} messages.
             * @param message RebalanceRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RebalanceRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RebalanceRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RebalanceRequest & ringkv.v1.RebalanceRequest.$Shape} RebalanceRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RebalanceRequest & ringkv.v1.RebalanceRequest.$Shape;
        }

        namespace RebalanceRequest {

            /** Properties of a RebalanceRequest. */
            interface $Properties {

                /** RebalanceRequest apply */
                apply?: (string|null);

                /** RebalanceRequest by */
                by?: (string|null);

            }

            /** Shape of a RebalanceRequest. */
            type $Shape = ringkv.v1.RebalanceRequest.$Properties;
        }

        /**
         * Properties of a RebalanceResponse.
         * @deprecated Use ringkv.v1.RebalanceResponse.$Properties instead.
         */
        interface IRebalanceResponse extends ringkv.v1.RebalanceResponse.$Properties {
        }

        /** Represents a RebalanceResponse. */
        class RebalanceResponse {

            /**
             * Constructs a new RebalanceResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RebalanceResponse.$Properties);

            /** RebalanceResponse planned. */
            planned?: (ringkv.v1.PlannedTask.$Properties|null);

            /** RebalanceResponse changed. */
            changed: boolean;

            /** RebalanceResponse gone. */
            gone: ringkv.v1.PlannedMove.$Properties[];

            /** RebalanceResponse added. */
            added: ringkv.v1.PlannedMove.$Properties[];

            /**
             * Encodes the specified RebalanceResponse message. Does not implicitly {@link ringkv.v1.RebalanceResponse.verify|verify} messages.
             * @param message RebalanceResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RebalanceResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RebalanceResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RebalanceResponse & ringkv.v1.RebalanceResponse.$Shape} RebalanceResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RebalanceResponse & ringkv.v1.RebalanceResponse.$Shape;
        }

        namespace RebalanceResponse {

            /** Properties of a RebalanceResponse. */
            interface $Properties {

                /** RebalanceResponse planned */
                planned?: (ringkv.v1.PlannedTask.$Properties|null);

                /** RebalanceResponse changed */
                changed?: (boolean|null);

                /** RebalanceResponse gone */
                gone?: (ringkv.v1.PlannedMove.$Properties[]|null);

                /** RebalanceResponse added */
                added?: (ringkv.v1.PlannedMove.$Properties[]|null);

            }

            /** Shape of a RebalanceResponse. */
            type $Shape = ringkv.v1.RebalanceResponse.$Properties;
        }

        /**
         * Properties of a TransferLeaderRequest.
         * @deprecated Use ringkv.v1.TransferLeaderRequest.$Properties instead.
         */
        interface ITransferLeaderRequest extends ringkv.v1.TransferLeaderRequest.$Properties {
        }

        /** Represents a TransferLeaderRequest. */
        class TransferLeaderRequest {

            /**
             * Constructs a new TransferLeaderRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.TransferLeaderRequest.$Properties);

            /** TransferLeaderRequest shard. */
            shard: number;

            /** TransferLeaderRequest to. */
            to: number;

            /** TransferLeaderRequest plan. */
            plan: boolean;

            /**
             * Encodes the specified TransferLeaderRequest message. Does not implicitly {@link ringkv.v1.TransferLeaderRequest.verify|verify} messages.
             * @param message TransferLeaderRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.TransferLeaderRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TransferLeaderRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.TransferLeaderRequest & ringkv.v1.TransferLeaderRequest.$Shape} TransferLeaderRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.TransferLeaderRequest & ringkv.v1.TransferLeaderRequest.$Shape;
        }

        namespace TransferLeaderRequest {

            /** Properties of a TransferLeaderRequest. */
            interface $Properties {

                /** TransferLeaderRequest shard */
                shard?: (number|null);

                /** TransferLeaderRequest to */
                to?: (number|null);

                /** TransferLeaderRequest plan */
                plan?: (boolean|null);

            }

            /** Shape of a TransferLeaderRequest. */
            type $Shape = ringkv.v1.TransferLeaderRequest.$Properties;
        }

        /**
         * Properties of a TransferLeaderResponse.
         * @deprecated Use ringkv.v1.TransferLeaderResponse.$Properties instead.
         */
        interface ITransferLeaderResponse extends ringkv.v1.TransferLeaderResponse.$Properties {
        }

        /** Represents a TransferLeaderResponse. */
        class TransferLeaderResponse {

            /**
             * Constructs a new TransferLeaderResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.TransferLeaderResponse.$Properties);

            /** TransferLeaderResponse from. */
            from: number;

            /**
             * Encodes the specified TransferLeaderResponse message. Does not implicitly {@link ringkv.v1.TransferLeaderResponse.verify|verify} messages.
             * @param message TransferLeaderResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.TransferLeaderResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TransferLeaderResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.TransferLeaderResponse & ringkv.v1.TransferLeaderResponse.$Shape} TransferLeaderResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.TransferLeaderResponse & ringkv.v1.TransferLeaderResponse.$Shape;
        }

        namespace TransferLeaderResponse {

            /** Properties of a TransferLeaderResponse. */
            interface $Properties {

                /** TransferLeaderResponse from */
                from?: (number|null);

            }

            /** Shape of a TransferLeaderResponse. */
            type $Shape = ringkv.v1.TransferLeaderResponse.$Properties;
        }

        /**
         * Properties of a ListTasksRequest.
         * @deprecated Use ringkv.v1.ListTasksRequest.$Properties instead.
         */
        interface IListTasksRequest extends ringkv.v1.ListTasksRequest.$Properties {
        }

        /** Represents a ListTasksRequest. */
        class ListTasksRequest {

            /**
             * Constructs a new ListTasksRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListTasksRequest.$Properties);

            /**
             * Encodes the specified ListTasksRequest message. Does not implicitly {@link ringkv.v1.ListTasksRequest.verify|verify} messages.
             * @param message ListTasksRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListTasksRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListTasksRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListTasksRequest & ringkv.v1.ListTasksRequest.$Shape} ListTasksRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListTasksRequest & ringkv.v1.ListTasksRequest.$Shape;
        }

        namespace ListTasksRequest {

            /** Properties of a ListTasksRequest. */
            interface $Properties {

            }

            /** Shape of a ListTasksRequest. */
            type $Shape = ringkv.v1.ListTasksRequest.$Properties;
        }

        /**
         * Properties of a TaskInfo.
         * @deprecated Use ringkv.v1.TaskInfo.$Properties instead.
         */
        interface ITaskInfo extends ringkv.v1.TaskInfo.$Properties {
        }

        /** Represents a TaskInfo. */
        class TaskInfo {

            /**
             * Constructs a new TaskInfo.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.TaskInfo.$Properties);

            /** TaskInfo id. */
            id: number;

            /** TaskInfo kind. */
            kind: string;

            /** TaskInfo text. */
            text: string;

            /** TaskInfo by. */
            by: string;

            /** TaskInfo state. */
            state: string;

            /** TaskInfo note. */
            note: string;

            /** TaskInfo createdAt. */
            createdAt: number;

            /** TaskInfo endedAt. */
            endedAt: number;

            /** TaskInfo left. */
            left: number;

            /** TaskInfo done. */
            done: number;

            /** TaskInfo dropped. */
            dropped: number;

            /** TaskInfo bytesLeft. */
            bytesLeft: number;

            /** TaskInfo lately. */
            lately: number;

            /** TaskInfo bytesLately. */
            bytesLately: number;

            /** TaskInfo waiting. */
            waiting: ringkv.v1.WaitingShard.$Properties[];

            /**
             * Encodes the specified TaskInfo message. Does not implicitly {@link ringkv.v1.TaskInfo.verify|verify} messages.
             * @param message TaskInfo message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.TaskInfo.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TaskInfo message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.TaskInfo & ringkv.v1.TaskInfo.$Shape} TaskInfo
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.TaskInfo & ringkv.v1.TaskInfo.$Shape;
        }

        namespace TaskInfo {

            /** Properties of a TaskInfo. */
            interface $Properties {

                /** TaskInfo id */
                id?: (number|null);

                /** TaskInfo kind */
                kind?: (string|null);

                /** TaskInfo text */
                text?: (string|null);

                /** TaskInfo by */
                by?: (string|null);

                /** TaskInfo state */
                state?: (string|null);

                /** TaskInfo note */
                note?: (string|null);

                /** TaskInfo createdAt */
                createdAt?: (number|null);

                /** TaskInfo endedAt */
                endedAt?: (number|null);

                /** TaskInfo left */
                left?: (number|null);

                /** TaskInfo done */
                done?: (number|null);

                /** TaskInfo dropped */
                dropped?: (number|null);

                /** TaskInfo bytesLeft */
                bytesLeft?: (number|null);

                /** TaskInfo lately */
                lately?: (number|null);

                /** TaskInfo bytesLately */
                bytesLately?: (number|null);

                /** TaskInfo waiting */
                waiting?: (ringkv.v1.WaitingShard.$Properties[]|null);

            }

            /** Shape of a TaskInfo. */
            type $Shape = ringkv.v1.TaskInfo.$Properties;
        }

        /**
         * Properties of a WaitingShard.
         * @deprecated Use ringkv.v1.WaitingShard.$Properties instead.
         */
        interface IWaitingShard extends ringkv.v1.WaitingShard.$Properties {
        }

        /** Represents a WaitingShard. */
        class WaitingShard {

            /**
             * Constructs a new WaitingShard.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.WaitingShard.$Properties);

            /** WaitingShard shard. */
            shard: number;

            /** WaitingShard code. */
            code: string;

            /** WaitingShard detail. */
            detail: string;

            /**
             * Encodes the specified WaitingShard message. Does not implicitly {@link ringkv.v1.WaitingShard.verify|verify} messages.
             * @param message WaitingShard message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.WaitingShard.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a WaitingShard message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.WaitingShard & ringkv.v1.WaitingShard.$Shape} WaitingShard
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.WaitingShard & ringkv.v1.WaitingShard.$Shape;
        }

        namespace WaitingShard {

            /** Properties of a WaitingShard. */
            interface $Properties {

                /** WaitingShard shard */
                shard?: (number|null);

                /** WaitingShard code */
                code?: (string|null);

                /** WaitingShard detail */
                detail?: (string|null);

            }

            /** Shape of a WaitingShard. */
            type $Shape = ringkv.v1.WaitingShard.$Properties;
        }

        /**
         * Properties of a ListTasksResponse.
         * @deprecated Use ringkv.v1.ListTasksResponse.$Properties instead.
         */
        interface IListTasksResponse extends ringkv.v1.ListTasksResponse.$Properties {
        }

        /** Represents a ListTasksResponse. */
        class ListTasksResponse {

            /**
             * Constructs a new ListTasksResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListTasksResponse.$Properties);

            /** ListTasksResponse tasks. */
            tasks: ringkv.v1.TaskInfo.$Properties[];

            /**
             * Encodes the specified ListTasksResponse message. Does not implicitly {@link ringkv.v1.ListTasksResponse.verify|verify} messages.
             * @param message ListTasksResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListTasksResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListTasksResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListTasksResponse & ringkv.v1.ListTasksResponse.$Shape} ListTasksResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListTasksResponse & ringkv.v1.ListTasksResponse.$Shape;
        }

        namespace ListTasksResponse {

            /** Properties of a ListTasksResponse. */
            interface $Properties {

                /** ListTasksResponse tasks */
                tasks?: (ringkv.v1.TaskInfo.$Properties[]|null);

            }

            /** Shape of a ListTasksResponse. */
            type $Shape = ringkv.v1.ListTasksResponse.$Properties;
        }

        /**
         * Properties of a CancelTaskRequest.
         * @deprecated Use ringkv.v1.CancelTaskRequest.$Properties instead.
         */
        interface ICancelTaskRequest extends ringkv.v1.CancelTaskRequest.$Properties {
        }

        /** Represents a CancelTaskRequest. */
        class CancelTaskRequest {

            /**
             * Constructs a new CancelTaskRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.CancelTaskRequest.$Properties);

            /** CancelTaskRequest id. */
            id: number;

            /** CancelTaskRequest by. */
            by: string;

            /**
             * Encodes the specified CancelTaskRequest message. Does not implicitly {@link ringkv.v1.CancelTaskRequest.verify|verify} messages.
             * @param message CancelTaskRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.CancelTaskRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a CancelTaskRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.CancelTaskRequest & ringkv.v1.CancelTaskRequest.$Shape} CancelTaskRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.CancelTaskRequest & ringkv.v1.CancelTaskRequest.$Shape;
        }

        namespace CancelTaskRequest {

            /** Properties of a CancelTaskRequest. */
            interface $Properties {

                /** CancelTaskRequest id */
                id?: (number|null);

                /** CancelTaskRequest by */
                by?: (string|null);

            }

            /** Shape of a CancelTaskRequest. */
            type $Shape = ringkv.v1.CancelTaskRequest.$Properties;
        }

        /**
         * Properties of a ListEventsRequest.
         * @deprecated Use ringkv.v1.ListEventsRequest.$Properties instead.
         */
        interface IListEventsRequest extends ringkv.v1.ListEventsRequest.$Properties {
        }

        /** Represents a ListEventsRequest. */
        class ListEventsRequest {

            /**
             * Constructs a new ListEventsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListEventsRequest.$Properties);

            /**
             * Encodes the specified ListEventsRequest message. Does not implicitly {@link ringkv.v1.ListEventsRequest.verify|verify} messages.
             * @param message ListEventsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListEventsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListEventsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListEventsRequest & ringkv.v1.ListEventsRequest.$Shape} ListEventsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListEventsRequest & ringkv.v1.ListEventsRequest.$Shape;
        }

        namespace ListEventsRequest {

            /** Properties of a ListEventsRequest. */
            interface $Properties {

            }

            /** Shape of a ListEventsRequest. */
            type $Shape = ringkv.v1.ListEventsRequest.$Properties;
        }

        /**
         * Properties of an EventInfo.
         * @deprecated Use ringkv.v1.EventInfo.$Properties instead.
         */
        interface IEventInfo extends ringkv.v1.EventInfo.$Properties {
        }

        /** Represents an EventInfo. */
        class EventInfo {

            /**
             * Constructs a new EventInfo.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.EventInfo.$Properties);

            /** EventInfo at. */
            at: number;

            /** EventInfo kind. */
            kind: string;

            /** EventInfo id. */
            id: number;

            /** EventInfo text. */
            text: string;

            /** EventInfo state. */
            state: string;

            /** EventInfo note. */
            note: string;

            /** EventInfo by. */
            by: string;

            /**
             * Encodes the specified EventInfo message. Does not implicitly {@link ringkv.v1.EventInfo.verify|verify} messages.
             * @param message EventInfo message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.EventInfo.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an EventInfo message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.EventInfo & ringkv.v1.EventInfo.$Shape} EventInfo
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.EventInfo & ringkv.v1.EventInfo.$Shape;
        }

        namespace EventInfo {

            /** Properties of an EventInfo. */
            interface $Properties {

                /** EventInfo at */
                at?: (number|null);

                /** EventInfo kind */
                kind?: (string|null);

                /** EventInfo id */
                id?: (number|null);

                /** EventInfo text */
                text?: (string|null);

                /** EventInfo state */
                state?: (string|null);

                /** EventInfo note */
                note?: (string|null);

                /** EventInfo by */
                by?: (string|null);

            }

            /** Shape of an EventInfo. */
            type $Shape = ringkv.v1.EventInfo.$Properties;
        }

        /**
         * Properties of a ListEventsResponse.
         * @deprecated Use ringkv.v1.ListEventsResponse.$Properties instead.
         */
        interface IListEventsResponse extends ringkv.v1.ListEventsResponse.$Properties {
        }

        /** Represents a ListEventsResponse. */
        class ListEventsResponse {

            /**
             * Constructs a new ListEventsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListEventsResponse.$Properties);

            /** ListEventsResponse events. */
            events: ringkv.v1.EventInfo.$Properties[];

            /**
             * Encodes the specified ListEventsResponse message. Does not implicitly {@link ringkv.v1.ListEventsResponse.verify|verify} messages.
             * @param message ListEventsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListEventsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListEventsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListEventsResponse & ringkv.v1.ListEventsResponse.$Shape} ListEventsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListEventsResponse & ringkv.v1.ListEventsResponse.$Shape;
        }

        namespace ListEventsResponse {

            /** Properties of a ListEventsResponse. */
            interface $Properties {

                /** ListEventsResponse events */
                events?: (ringkv.v1.EventInfo.$Properties[]|null);

            }

            /** Shape of a ListEventsResponse. */
            type $Shape = ringkv.v1.ListEventsResponse.$Properties;
        }

        /**
         * Properties of a SetMaintenanceRequest.
         * @deprecated Use ringkv.v1.SetMaintenanceRequest.$Properties instead.
         */
        interface ISetMaintenanceRequest extends ringkv.v1.SetMaintenanceRequest.$Properties {
        }

        /** Represents a SetMaintenanceRequest. */
        class SetMaintenanceRequest {

            /**
             * Constructs a new SetMaintenanceRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.SetMaintenanceRequest.$Properties);

            /** SetMaintenanceRequest labels. */
            labels: ringkv.v1.Label.$Properties[];

            /** SetMaintenanceRequest forMs. */
            forMs: number;

            /** SetMaintenanceRequest plan. */
            plan: boolean;

            /**
             * Encodes the specified SetMaintenanceRequest message. Does not implicitly {@link ringkv.v1.SetMaintenanceRequest.verify|verify} messages.
             * @param message SetMaintenanceRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.SetMaintenanceRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SetMaintenanceRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.SetMaintenanceRequest & ringkv.v1.SetMaintenanceRequest.$Shape} SetMaintenanceRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.SetMaintenanceRequest & ringkv.v1.SetMaintenanceRequest.$Shape;
        }

        namespace SetMaintenanceRequest {

            /** Properties of a SetMaintenanceRequest. */
            interface $Properties {

                /** SetMaintenanceRequest labels */
                labels?: (ringkv.v1.Label.$Properties[]|null);

                /** SetMaintenanceRequest forMs */
                forMs?: (number|null);

                /** SetMaintenanceRequest plan */
                plan?: (boolean|null);

            }

            /** Shape of a SetMaintenanceRequest. */
            type $Shape = ringkv.v1.SetMaintenanceRequest.$Properties;
        }

        /**
         * Properties of a Label.
         * @deprecated Use ringkv.v1.Label.$Properties instead.
         */
        interface ILabel extends ringkv.v1.Label.$Properties {
        }

        /** Represents a Label. */
        class Label {

            /**
             * Constructs a new Label.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.Label.$Properties);

            /** Label name. */
            name: string;

            /** Label value. */
            value: string;

            /**
             * Encodes the specified Label message. Does not implicitly {@link ringkv.v1.Label.verify|verify} messages.
             * @param message Label message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.Label.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Label message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.Label & ringkv.v1.Label.$Shape} Label
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.Label & ringkv.v1.Label.$Shape;
        }

        namespace Label {

            /** Properties of a Label. */
            interface $Properties {

                /** Label name */
                name?: (string|null);

                /** Label value */
                value?: (string|null);

            }

            /** Shape of a Label. */
            type $Shape = ringkv.v1.Label.$Properties;
        }

        /**
         * Properties of a SetMaintenanceResponse.
         * @deprecated Use ringkv.v1.SetMaintenanceResponse.$Properties instead.
         */
        interface ISetMaintenanceResponse extends ringkv.v1.SetMaintenanceResponse.$Properties {
        }

        /** Represents a SetMaintenanceResponse. */
        class SetMaintenanceResponse {

            /**
             * Constructs a new SetMaintenanceResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.SetMaintenanceResponse.$Properties);

            /** SetMaintenanceResponse nodes. */
            nodes: number[];

            /** SetMaintenanceResponse nothing. */
            nothing: boolean;

            /**
             * Encodes the specified SetMaintenanceResponse message. Does not implicitly {@link ringkv.v1.SetMaintenanceResponse.verify|verify} messages.
             * @param message SetMaintenanceResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.SetMaintenanceResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SetMaintenanceResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.SetMaintenanceResponse & ringkv.v1.SetMaintenanceResponse.$Shape} SetMaintenanceResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.SetMaintenanceResponse & ringkv.v1.SetMaintenanceResponse.$Shape;
        }

        namespace SetMaintenanceResponse {

            /** Properties of a SetMaintenanceResponse. */
            interface $Properties {

                /** SetMaintenanceResponse nodes */
                nodes?: (number[]|null);

                /** SetMaintenanceResponse nothing */
                nothing?: (boolean|null);

            }

            /** Shape of a SetMaintenanceResponse. */
            type $Shape = ringkv.v1.SetMaintenanceResponse.$Properties;
        }

        /**
         * Properties of a MaintenanceInfo.
         * @deprecated Use ringkv.v1.MaintenanceInfo.$Properties instead.
         */
        interface IMaintenanceInfo extends ringkv.v1.MaintenanceInfo.$Properties {
        }

        /** Represents a MaintenanceInfo. */
        class MaintenanceInfo {

            /**
             * Constructs a new MaintenanceInfo.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.MaintenanceInfo.$Properties);

            /** MaintenanceInfo labels. */
            labels: { [k: string]: string };

            /** MaintenanceInfo until. */
            until: number;

            /** MaintenanceInfo nodes. */
            nodes: number[];

            /**
             * Encodes the specified MaintenanceInfo message. Does not implicitly {@link ringkv.v1.MaintenanceInfo.verify|verify} messages.
             * @param message MaintenanceInfo message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.MaintenanceInfo.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a MaintenanceInfo message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.MaintenanceInfo & ringkv.v1.MaintenanceInfo.$Shape} MaintenanceInfo
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.MaintenanceInfo & ringkv.v1.MaintenanceInfo.$Shape;
        }

        namespace MaintenanceInfo {

            /** Properties of a MaintenanceInfo. */
            interface $Properties {

                /** MaintenanceInfo labels */
                labels?: ({ [k: string]: string }|null);

                /** MaintenanceInfo until */
                until?: (number|null);

                /** MaintenanceInfo nodes */
                nodes?: (number[]|null);

            }

            /** Shape of a MaintenanceInfo. */
            type $Shape = ringkv.v1.MaintenanceInfo.$Properties;
        }

        /**
         * Properties of a ListMaintenanceRequest.
         * @deprecated Use ringkv.v1.ListMaintenanceRequest.$Properties instead.
         */
        interface IListMaintenanceRequest extends ringkv.v1.ListMaintenanceRequest.$Properties {
        }

        /** Represents a ListMaintenanceRequest. */
        class ListMaintenanceRequest {

            /**
             * Constructs a new ListMaintenanceRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListMaintenanceRequest.$Properties);

            /**
             * Encodes the specified ListMaintenanceRequest message. Does not implicitly {@link ringkv.v1.ListMaintenanceRequest.verify|verify} messages.
             * @param message ListMaintenanceRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListMaintenanceRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListMaintenanceRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListMaintenanceRequest & ringkv.v1.ListMaintenanceRequest.$Shape} ListMaintenanceRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListMaintenanceRequest & ringkv.v1.ListMaintenanceRequest.$Shape;
        }

        namespace ListMaintenanceRequest {

            /** Properties of a ListMaintenanceRequest. */
            interface $Properties {

            }

            /** Shape of a ListMaintenanceRequest. */
            type $Shape = ringkv.v1.ListMaintenanceRequest.$Properties;
        }

        /**
         * Properties of a ListMaintenanceResponse.
         * @deprecated Use ringkv.v1.ListMaintenanceResponse.$Properties instead.
         */
        interface IListMaintenanceResponse extends ringkv.v1.ListMaintenanceResponse.$Properties {
        }

        /** Represents a ListMaintenanceResponse. */
        class ListMaintenanceResponse {

            /**
             * Constructs a new ListMaintenanceResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListMaintenanceResponse.$Properties);

            /** ListMaintenanceResponse windows. */
            windows: ringkv.v1.MaintenanceInfo.$Properties[];

            /**
             * Encodes the specified ListMaintenanceResponse message. Does not implicitly {@link ringkv.v1.ListMaintenanceResponse.verify|verify} messages.
             * @param message ListMaintenanceResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListMaintenanceResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListMaintenanceResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListMaintenanceResponse & ringkv.v1.ListMaintenanceResponse.$Shape} ListMaintenanceResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListMaintenanceResponse & ringkv.v1.ListMaintenanceResponse.$Shape;
        }

        namespace ListMaintenanceResponse {

            /** Properties of a ListMaintenanceResponse. */
            interface $Properties {

                /** ListMaintenanceResponse windows */
                windows?: (ringkv.v1.MaintenanceInfo.$Properties[]|null);

            }

            /** Shape of a ListMaintenanceResponse. */
            type $Shape = ringkv.v1.ListMaintenanceResponse.$Properties;
        }

        /**
         * Properties of a ShowVersionRequest.
         * @deprecated Use ringkv.v1.ShowVersionRequest.$Properties instead.
         */
        interface IShowVersionRequest extends ringkv.v1.ShowVersionRequest.$Properties {
        }

        /** Represents a ShowVersionRequest. */
        class ShowVersionRequest {

            /**
             * Constructs a new ShowVersionRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ShowVersionRequest.$Properties);

            /**
             * Encodes the specified ShowVersionRequest message. Does not implicitly {@link ringkv.v1.ShowVersionRequest.verify|verify} messages.
             * @param message ShowVersionRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ShowVersionRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShowVersionRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ShowVersionRequest & ringkv.v1.ShowVersionRequest.$Shape} ShowVersionRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ShowVersionRequest & ringkv.v1.ShowVersionRequest.$Shape;
        }

        namespace ShowVersionRequest {

            /** Properties of a ShowVersionRequest. */
            interface $Properties {

            }

            /** Shape of a ShowVersionRequest. */
            type $Shape = ringkv.v1.ShowVersionRequest.$Properties;
        }

        /**
         * Properties of a VersionInfo.
         * @deprecated Use ringkv.v1.VersionInfo.$Properties instead.
         */
        interface IVersionInfo extends ringkv.v1.VersionInfo.$Properties {
        }

        /** Represents a VersionInfo. */
        class VersionInfo {

            /**
             * Constructs a new VersionInfo.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.VersionInfo.$Properties);

            /** VersionInfo version. */
            version: number;

            /** VersionInfo software. */
            software: string;

            /** VersionInfo held. */
            held: boolean;

            /** VersionInfo reachable. */
            reachable: number;

            /** VersionInfo holders. */
            holders: ringkv.v1.VersionHolder.$Properties[];

            /** VersionInfo unknown. */
            unknown: boolean;

            /**
             * Encodes the specified VersionInfo message. Does not implicitly {@link ringkv.v1.VersionInfo.verify|verify} messages.
             * @param message VersionInfo message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.VersionInfo.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a VersionInfo message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.VersionInfo & ringkv.v1.VersionInfo.$Shape} VersionInfo
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.VersionInfo & ringkv.v1.VersionInfo.$Shape;
        }

        namespace VersionInfo {

            /** Properties of a VersionInfo. */
            interface $Properties {

                /** VersionInfo version */
                version?: (number|null);

                /** VersionInfo software */
                software?: (string|null);

                /** VersionInfo held */
                held?: (boolean|null);

                /** VersionInfo reachable */
                reachable?: (number|null);

                /** VersionInfo holders */
                holders?: (ringkv.v1.VersionHolder.$Properties[]|null);

                /** VersionInfo unknown */
                unknown?: (boolean|null);

            }

            /** Shape of a VersionInfo. */
            type $Shape = ringkv.v1.VersionInfo.$Properties;
        }

        /**
         * Properties of a VersionHolder.
         * @deprecated Use ringkv.v1.VersionHolder.$Properties instead.
         */
        interface IVersionHolder extends ringkv.v1.VersionHolder.$Properties {
        }

        /** Represents a VersionHolder. */
        class VersionHolder {

            /**
             * Constructs a new VersionHolder.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.VersionHolder.$Properties);

            /** VersionHolder node. */
            node: number;

            /** VersionHolder software. */
            software: string;

            /** VersionHolder newest. */
            newest: number;

            /**
             * Encodes the specified VersionHolder message. Does not implicitly {@link ringkv.v1.VersionHolder.verify|verify} messages.
             * @param message VersionHolder message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.VersionHolder.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a VersionHolder message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.VersionHolder & ringkv.v1.VersionHolder.$Shape} VersionHolder
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.VersionHolder & ringkv.v1.VersionHolder.$Shape;
        }

        namespace VersionHolder {

            /** Properties of a VersionHolder. */
            interface $Properties {

                /** VersionHolder node */
                node?: (number|null);

                /** VersionHolder software */
                software?: (string|null);

                /** VersionHolder newest */
                newest?: (number|null);

            }

            /** Shape of a VersionHolder. */
            type $Shape = ringkv.v1.VersionHolder.$Properties;
        }

        /**
         * Properties of a FinalizeVersionRequest.
         * @deprecated Use ringkv.v1.FinalizeVersionRequest.$Properties instead.
         */
        interface IFinalizeVersionRequest extends ringkv.v1.FinalizeVersionRequest.$Properties {
        }

        /** Represents a FinalizeVersionRequest. */
        class FinalizeVersionRequest {

            /**
             * Constructs a new FinalizeVersionRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.FinalizeVersionRequest.$Properties);

            /** FinalizeVersionRequest hold. */
            hold: boolean;

            /** FinalizeVersionRequest plan. */
            plan: boolean;

            /**
             * Encodes the specified FinalizeVersionRequest message. Does not implicitly {@link ringkv.v1.FinalizeVersionRequest.verify|verify} messages.
             * @param message FinalizeVersionRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.FinalizeVersionRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a FinalizeVersionRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.FinalizeVersionRequest & ringkv.v1.FinalizeVersionRequest.$Shape} FinalizeVersionRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.FinalizeVersionRequest & ringkv.v1.FinalizeVersionRequest.$Shape;
        }

        namespace FinalizeVersionRequest {

            /** Properties of a FinalizeVersionRequest. */
            interface $Properties {

                /** FinalizeVersionRequest hold */
                hold?: (boolean|null);

                /** FinalizeVersionRequest plan */
                plan?: (boolean|null);

            }

            /** Shape of a FinalizeVersionRequest. */
            type $Shape = ringkv.v1.FinalizeVersionRequest.$Properties;
        }

        /**
         * Properties of a LoginRequest.
         * @deprecated Use ringkv.v1.LoginRequest.$Properties instead.
         */
        interface ILoginRequest extends ringkv.v1.LoginRequest.$Properties {
        }

        /** Represents a LoginRequest. */
        class LoginRequest {

            /**
             * Constructs a new LoginRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.LoginRequest.$Properties);

            /** LoginRequest user. */
            user: string;

            /** LoginRequest password. */
            password: string;

            /**
             * Encodes the specified LoginRequest message. Does not implicitly {@link ringkv.v1.LoginRequest.verify|verify} messages.
             * @param message LoginRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.LoginRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LoginRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.LoginRequest & ringkv.v1.LoginRequest.$Shape} LoginRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.LoginRequest & ringkv.v1.LoginRequest.$Shape;
        }

        namespace LoginRequest {

            /** Properties of a LoginRequest. */
            interface $Properties {

                /** LoginRequest user */
                user?: (string|null);

                /** LoginRequest password */
                password?: (string|null);

            }

            /** Shape of a LoginRequest. */
            type $Shape = ringkv.v1.LoginRequest.$Properties;
        }

        /**
         * Properties of a LoginResponse.
         * @deprecated Use ringkv.v1.LoginResponse.$Properties instead.
         */
        interface ILoginResponse extends ringkv.v1.LoginResponse.$Properties {
        }

        /** Represents a LoginResponse. */
        class LoginResponse {

            /**
             * Constructs a new LoginResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.LoginResponse.$Properties);

            /** LoginResponse token. */
            token: string;

            /** LoginResponse lifeMs. */
            lifeMs: number;

            /**
             * Encodes the specified LoginResponse message. Does not implicitly {@link ringkv.v1.LoginResponse.verify|verify} messages.
             * @param message LoginResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.LoginResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LoginResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.LoginResponse & ringkv.v1.LoginResponse.$Shape} LoginResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.LoginResponse & ringkv.v1.LoginResponse.$Shape;
        }

        namespace LoginResponse {

            /** Properties of a LoginResponse. */
            interface $Properties {

                /** LoginResponse token */
                token?: (string|null);

                /** LoginResponse lifeMs */
                lifeMs?: (number|null);

            }

            /** Shape of a LoginResponse. */
            type $Shape = ringkv.v1.LoginResponse.$Properties;
        }

        /**
         * Properties of a WhoAmIRequest.
         * @deprecated Use ringkv.v1.WhoAmIRequest.$Properties instead.
         */
        interface IWhoAmIRequest extends ringkv.v1.WhoAmIRequest.$Properties {
        }

        /** Represents a WhoAmIRequest. */
        class WhoAmIRequest {

            /**
             * Constructs a new WhoAmIRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.WhoAmIRequest.$Properties);

            /**
             * Encodes the specified WhoAmIRequest message. Does not implicitly {@link ringkv.v1.WhoAmIRequest.verify|verify} messages.
             * @param message WhoAmIRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.WhoAmIRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a WhoAmIRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.WhoAmIRequest & ringkv.v1.WhoAmIRequest.$Shape} WhoAmIRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.WhoAmIRequest & ringkv.v1.WhoAmIRequest.$Shape;
        }

        namespace WhoAmIRequest {

            /** Properties of a WhoAmIRequest. */
            interface $Properties {

            }

            /** Shape of a WhoAmIRequest. */
            type $Shape = ringkv.v1.WhoAmIRequest.$Properties;
        }

        /**
         * Properties of a WhoAmIResponse.
         * @deprecated Use ringkv.v1.WhoAmIResponse.$Properties instead.
         */
        interface IWhoAmIResponse extends ringkv.v1.WhoAmIResponse.$Properties {
        }

        /** Represents a WhoAmIResponse. */
        class WhoAmIResponse {

            /**
             * Constructs a new WhoAmIResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.WhoAmIResponse.$Properties);

            /** WhoAmIResponse user. */
            user: string;

            /** WhoAmIResponse roles. */
            roles: string[];

            /** WhoAmIResponse rights. */
            rights: ringkv.v1.Right.$Properties[];

            /** WhoAmIResponse shown. */
            shown: string;

            /** WhoAmIResponse expiresAt. */
            expiresAt: number;

            /**
             * Encodes the specified WhoAmIResponse message. Does not implicitly {@link ringkv.v1.WhoAmIResponse.verify|verify} messages.
             * @param message WhoAmIResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.WhoAmIResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a WhoAmIResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.WhoAmIResponse & ringkv.v1.WhoAmIResponse.$Shape} WhoAmIResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.WhoAmIResponse & ringkv.v1.WhoAmIResponse.$Shape;
        }

        namespace WhoAmIResponse {

            /** Properties of a WhoAmIResponse. */
            interface $Properties {

                /** WhoAmIResponse user */
                user?: (string|null);

                /** WhoAmIResponse roles */
                roles?: (string[]|null);

                /** WhoAmIResponse rights */
                rights?: (ringkv.v1.Right.$Properties[]|null);

                /** WhoAmIResponse shown */
                shown?: (string|null);

                /** WhoAmIResponse expiresAt */
                expiresAt?: (number|null);

            }

            /** Shape of a WhoAmIResponse. */
            type $Shape = ringkv.v1.WhoAmIResponse.$Properties;
        }

        /**
         * Properties of a Right.
         * @deprecated Use ringkv.v1.Right.$Properties instead.
         */
        interface IRight extends ringkv.v1.Right.$Properties {
        }

        /** Represents a Right. */
        class Right {

            /**
             * Constructs a new Right.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.Right.$Properties);

            /** Right name. */
            name: string;

            /** Right keyspace. */
            keyspace: string;

            /** Right prefix. */
            prefix: Uint8Array;

            /**
             * Encodes the specified Right message. Does not implicitly {@link ringkv.v1.Right.verify|verify} messages.
             * @param message Right message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.Right.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Right message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.Right & ringkv.v1.Right.$Shape} Right
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.Right & ringkv.v1.Right.$Shape;
        }

        namespace Right {

            /** Properties of a Right. */
            interface $Properties {

                /** Right name */
                name?: (string|null);

                /** Right keyspace */
                keyspace?: (string|null);

                /** Right prefix */
                prefix?: (Uint8Array|null);

            }

            /** Shape of a Right. */
            type $Shape = ringkv.v1.Right.$Properties;
        }

        /**
         * Properties of a UserInfo.
         * @deprecated Use ringkv.v1.UserInfo.$Properties instead.
         */
        interface IUserInfo extends ringkv.v1.UserInfo.$Properties {
        }

        /** Represents a UserInfo. */
        class UserInfo {

            /**
             * Constructs a new UserInfo.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.UserInfo.$Properties);

            /** UserInfo name. */
            name: string;

            /** UserInfo roles. */
            roles: string[];

            /** UserInfo hasPassword. */
            hasPassword: boolean;

            /**
             * Encodes the specified UserInfo message. Does not implicitly {@link ringkv.v1.UserInfo.verify|verify} messages.
             * @param message UserInfo message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.UserInfo.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a UserInfo message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.UserInfo & ringkv.v1.UserInfo.$Shape} UserInfo
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.UserInfo & ringkv.v1.UserInfo.$Shape;
        }

        namespace UserInfo {

            /** Properties of a UserInfo. */
            interface $Properties {

                /** UserInfo name */
                name?: (string|null);

                /** UserInfo roles */
                roles?: (string[]|null);

                /** UserInfo hasPassword */
                hasPassword?: (boolean|null);

            }

            /** Shape of a UserInfo. */
            type $Shape = ringkv.v1.UserInfo.$Properties;
        }

        /**
         * Properties of a ListUsersRequest.
         * @deprecated Use ringkv.v1.ListUsersRequest.$Properties instead.
         */
        interface IListUsersRequest extends ringkv.v1.ListUsersRequest.$Properties {
        }

        /** Represents a ListUsersRequest. */
        class ListUsersRequest {

            /**
             * Constructs a new ListUsersRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListUsersRequest.$Properties);

            /**
             * Encodes the specified ListUsersRequest message. Does not implicitly {@link ringkv.v1.ListUsersRequest.verify|verify} messages.
             * @param message ListUsersRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListUsersRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListUsersRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListUsersRequest & ringkv.v1.ListUsersRequest.$Shape} ListUsersRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListUsersRequest & ringkv.v1.ListUsersRequest.$Shape;
        }

        namespace ListUsersRequest {

            /** Properties of a ListUsersRequest. */
            interface $Properties {

            }

            /** Shape of a ListUsersRequest. */
            type $Shape = ringkv.v1.ListUsersRequest.$Properties;
        }

        /**
         * Properties of a ListUsersResponse.
         * @deprecated Use ringkv.v1.ListUsersResponse.$Properties instead.
         */
        interface IListUsersResponse extends ringkv.v1.ListUsersResponse.$Properties {
        }

        /** Represents a ListUsersResponse. */
        class ListUsersResponse {

            /**
             * Constructs a new ListUsersResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListUsersResponse.$Properties);

            /** ListUsersResponse users. */
            users: ringkv.v1.UserInfo.$Properties[];

            /**
             * Encodes the specified ListUsersResponse message. Does not implicitly {@link ringkv.v1.ListUsersResponse.verify|verify} messages.
             * @param message ListUsersResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListUsersResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListUsersResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListUsersResponse & ringkv.v1.ListUsersResponse.$Shape} ListUsersResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListUsersResponse & ringkv.v1.ListUsersResponse.$Shape;
        }

        namespace ListUsersResponse {

            /** Properties of a ListUsersResponse. */
            interface $Properties {

                /** ListUsersResponse users */
                users?: (ringkv.v1.UserInfo.$Properties[]|null);

            }

            /** Shape of a ListUsersResponse. */
            type $Shape = ringkv.v1.ListUsersResponse.$Properties;
        }

        /**
         * Properties of an AddUserRequest.
         * @deprecated Use ringkv.v1.AddUserRequest.$Properties instead.
         */
        interface IAddUserRequest extends ringkv.v1.AddUserRequest.$Properties {
        }

        /** Represents an AddUserRequest. */
        class AddUserRequest {

            /**
             * Constructs a new AddUserRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.AddUserRequest.$Properties);

            /** AddUserRequest name. */
            name: string;

            /** AddUserRequest roles. */
            roles: string[];

            /** AddUserRequest password. */
            password: string;

            /**
             * Encodes the specified AddUserRequest message. Does not implicitly {@link ringkv.v1.AddUserRequest.verify|verify} messages.
             * @param message AddUserRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.AddUserRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an AddUserRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.AddUserRequest & ringkv.v1.AddUserRequest.$Shape} AddUserRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.AddUserRequest & ringkv.v1.AddUserRequest.$Shape;
        }

        namespace AddUserRequest {

            /** Properties of an AddUserRequest. */
            interface $Properties {

                /** AddUserRequest name */
                name?: (string|null);

                /** AddUserRequest roles */
                roles?: (string[]|null);

                /** AddUserRequest password */
                password?: (string|null);

            }

            /** Shape of an AddUserRequest. */
            type $Shape = ringkv.v1.AddUserRequest.$Properties;
        }

        /**
         * Properties of a DropUserRequest.
         * @deprecated Use ringkv.v1.DropUserRequest.$Properties instead.
         */
        interface IDropUserRequest extends ringkv.v1.DropUserRequest.$Properties {
        }

        /** Represents a DropUserRequest. */
        class DropUserRequest {

            /**
             * Constructs a new DropUserRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.DropUserRequest.$Properties);

            /** DropUserRequest name. */
            name: string;

            /**
             * Encodes the specified DropUserRequest message. Does not implicitly {@link ringkv.v1.DropUserRequest.verify|verify} messages.
             * @param message DropUserRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.DropUserRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DropUserRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.DropUserRequest & ringkv.v1.DropUserRequest.$Shape} DropUserRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.DropUserRequest & ringkv.v1.DropUserRequest.$Shape;
        }

        namespace DropUserRequest {

            /** Properties of a DropUserRequest. */
            interface $Properties {

                /** DropUserRequest name */
                name?: (string|null);

            }

            /** Shape of a DropUserRequest. */
            type $Shape = ringkv.v1.DropUserRequest.$Properties;
        }

        /**
         * Properties of a DropUserResponse.
         * @deprecated Use ringkv.v1.DropUserResponse.$Properties instead.
         */
        interface IDropUserResponse extends ringkv.v1.DropUserResponse.$Properties {
        }

        /** Represents a DropUserResponse. */
        class DropUserResponse {

            /**
             * Constructs a new DropUserResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.DropUserResponse.$Properties);

            /**
             * Encodes the specified DropUserResponse message. Does not implicitly {@link ringkv.v1.DropUserResponse.verify|verify} messages.
             * @param message DropUserResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.DropUserResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DropUserResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.DropUserResponse & ringkv.v1.DropUserResponse.$Shape} DropUserResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.DropUserResponse & ringkv.v1.DropUserResponse.$Shape;
        }

        namespace DropUserResponse {

            /** Properties of a DropUserResponse. */
            interface $Properties {

            }

            /** Shape of a DropUserResponse. */
            type $Shape = ringkv.v1.DropUserResponse.$Properties;
        }

        /**
         * Properties of a SetPasswordRequest.
         * @deprecated Use ringkv.v1.SetPasswordRequest.$Properties instead.
         */
        interface ISetPasswordRequest extends ringkv.v1.SetPasswordRequest.$Properties {
        }

        /** Represents a SetPasswordRequest. */
        class SetPasswordRequest {

            /**
             * Constructs a new SetPasswordRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.SetPasswordRequest.$Properties);

            /** SetPasswordRequest name. */
            name: string;

            /** SetPasswordRequest password. */
            password: string;

            /** SetPasswordRequest oldPassword. */
            oldPassword: string;

            /**
             * Encodes the specified SetPasswordRequest message. Does not implicitly {@link ringkv.v1.SetPasswordRequest.verify|verify} messages.
             * @param message SetPasswordRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.SetPasswordRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SetPasswordRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.SetPasswordRequest & ringkv.v1.SetPasswordRequest.$Shape} SetPasswordRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.SetPasswordRequest & ringkv.v1.SetPasswordRequest.$Shape;
        }

        namespace SetPasswordRequest {

            /** Properties of a SetPasswordRequest. */
            interface $Properties {

                /** SetPasswordRequest name */
                name?: (string|null);

                /** SetPasswordRequest password */
                password?: (string|null);

                /** SetPasswordRequest oldPassword */
                oldPassword?: (string|null);

            }

            /** Shape of a SetPasswordRequest. */
            type $Shape = ringkv.v1.SetPasswordRequest.$Properties;
        }

        /**
         * Properties of a ChangeUserRequest.
         * @deprecated Use ringkv.v1.ChangeUserRequest.$Properties instead.
         */
        interface IChangeUserRequest extends ringkv.v1.ChangeUserRequest.$Properties {
        }

        /** Represents a ChangeUserRequest. */
        class ChangeUserRequest {

            /**
             * Constructs a new ChangeUserRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ChangeUserRequest.$Properties);

            /** ChangeUserRequest name. */
            name: string;

            /** ChangeUserRequest grant. */
            grant: string[];

            /** ChangeUserRequest revoke. */
            revoke: string[];

            /**
             * Encodes the specified ChangeUserRequest message. Does not implicitly {@link ringkv.v1.ChangeUserRequest.verify|verify} messages.
             * @param message ChangeUserRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ChangeUserRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ChangeUserRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ChangeUserRequest & ringkv.v1.ChangeUserRequest.$Shape} ChangeUserRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ChangeUserRequest & ringkv.v1.ChangeUserRequest.$Shape;
        }

        namespace ChangeUserRequest {

            /** Properties of a ChangeUserRequest. */
            interface $Properties {

                /** ChangeUserRequest name */
                name?: (string|null);

                /** ChangeUserRequest grant */
                grant?: (string[]|null);

                /** ChangeUserRequest revoke */
                revoke?: (string[]|null);

            }

            /** Shape of a ChangeUserRequest. */
            type $Shape = ringkv.v1.ChangeUserRequest.$Properties;
        }

        /**
         * Properties of a RoleInfo.
         * @deprecated Use ringkv.v1.RoleInfo.$Properties instead.
         */
        interface IRoleInfo extends ringkv.v1.RoleInfo.$Properties {
        }

        /** Represents a RoleInfo. */
        class RoleInfo {

            /**
             * Constructs a new RoleInfo.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RoleInfo.$Properties);

            /** RoleInfo name. */
            name: string;

            /** RoleInfo rights. */
            rights: ringkv.v1.Right.$Properties[];

            /** RoleInfo users. */
            users: string[];

            /** RoleInfo warnings. */
            warnings: string[];

            /**
             * Encodes the specified RoleInfo message. Does not implicitly {@link ringkv.v1.RoleInfo.verify|verify} messages.
             * @param message RoleInfo message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RoleInfo.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RoleInfo message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RoleInfo & ringkv.v1.RoleInfo.$Shape} RoleInfo
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RoleInfo & ringkv.v1.RoleInfo.$Shape;
        }

        namespace RoleInfo {

            /** Properties of a RoleInfo. */
            interface $Properties {

                /** RoleInfo name */
                name?: (string|null);

                /** RoleInfo rights */
                rights?: (ringkv.v1.Right.$Properties[]|null);

                /** RoleInfo users */
                users?: (string[]|null);

                /** RoleInfo warnings */
                warnings?: (string[]|null);

            }

            /** Shape of a RoleInfo. */
            type $Shape = ringkv.v1.RoleInfo.$Properties;
        }

        /**
         * Properties of a ListRolesRequest.
         * @deprecated Use ringkv.v1.ListRolesRequest.$Properties instead.
         */
        interface IListRolesRequest extends ringkv.v1.ListRolesRequest.$Properties {
        }

        /** Represents a ListRolesRequest. */
        class ListRolesRequest {

            /**
             * Constructs a new ListRolesRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListRolesRequest.$Properties);

            /**
             * Encodes the specified ListRolesRequest message. Does not implicitly {@link ringkv.v1.ListRolesRequest.verify|verify} messages.
             * @param message ListRolesRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListRolesRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListRolesRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListRolesRequest & ringkv.v1.ListRolesRequest.$Shape} ListRolesRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListRolesRequest & ringkv.v1.ListRolesRequest.$Shape;
        }

        namespace ListRolesRequest {

            /** Properties of a ListRolesRequest. */
            interface $Properties {

            }

            /** Shape of a ListRolesRequest. */
            type $Shape = ringkv.v1.ListRolesRequest.$Properties;
        }

        /**
         * Properties of a ListRolesResponse.
         * @deprecated Use ringkv.v1.ListRolesResponse.$Properties instead.
         */
        interface IListRolesResponse extends ringkv.v1.ListRolesResponse.$Properties {
        }

        /** Represents a ListRolesResponse. */
        class ListRolesResponse {

            /**
             * Constructs a new ListRolesResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListRolesResponse.$Properties);

            /** ListRolesResponse roles. */
            roles: ringkv.v1.RoleInfo.$Properties[];

            /**
             * Encodes the specified ListRolesResponse message. Does not implicitly {@link ringkv.v1.ListRolesResponse.verify|verify} messages.
             * @param message ListRolesResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListRolesResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListRolesResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListRolesResponse & ringkv.v1.ListRolesResponse.$Shape} ListRolesResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListRolesResponse & ringkv.v1.ListRolesResponse.$Shape;
        }

        namespace ListRolesResponse {

            /** Properties of a ListRolesResponse. */
            interface $Properties {

                /** ListRolesResponse roles */
                roles?: (ringkv.v1.RoleInfo.$Properties[]|null);

            }

            /** Shape of a ListRolesResponse. */
            type $Shape = ringkv.v1.ListRolesResponse.$Properties;
        }

        /**
         * Properties of an AddRoleRequest.
         * @deprecated Use ringkv.v1.AddRoleRequest.$Properties instead.
         */
        interface IAddRoleRequest extends ringkv.v1.AddRoleRequest.$Properties {
        }

        /** Represents an AddRoleRequest. */
        class AddRoleRequest {

            /**
             * Constructs a new AddRoleRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.AddRoleRequest.$Properties);

            /** AddRoleRequest name. */
            name: string;

            /** AddRoleRequest rights. */
            rights: ringkv.v1.Right.$Properties[];

            /**
             * Encodes the specified AddRoleRequest message. Does not implicitly {@link ringkv.v1.AddRoleRequest.verify|verify} messages.
             * @param message AddRoleRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.AddRoleRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an AddRoleRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.AddRoleRequest & ringkv.v1.AddRoleRequest.$Shape} AddRoleRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.AddRoleRequest & ringkv.v1.AddRoleRequest.$Shape;
        }

        namespace AddRoleRequest {

            /** Properties of an AddRoleRequest. */
            interface $Properties {

                /** AddRoleRequest name */
                name?: (string|null);

                /** AddRoleRequest rights */
                rights?: (ringkv.v1.Right.$Properties[]|null);

            }

            /** Shape of an AddRoleRequest. */
            type $Shape = ringkv.v1.AddRoleRequest.$Properties;
        }

        /**
         * Properties of a DropRoleRequest.
         * @deprecated Use ringkv.v1.DropRoleRequest.$Properties instead.
         */
        interface IDropRoleRequest extends ringkv.v1.DropRoleRequest.$Properties {
        }

        /** Represents a DropRoleRequest. */
        class DropRoleRequest {

            /**
             * Constructs a new DropRoleRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.DropRoleRequest.$Properties);

            /** DropRoleRequest name. */
            name: string;

            /**
             * Encodes the specified DropRoleRequest message. Does not implicitly {@link ringkv.v1.DropRoleRequest.verify|verify} messages.
             * @param message DropRoleRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.DropRoleRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DropRoleRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.DropRoleRequest & ringkv.v1.DropRoleRequest.$Shape} DropRoleRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.DropRoleRequest & ringkv.v1.DropRoleRequest.$Shape;
        }

        namespace DropRoleRequest {

            /** Properties of a DropRoleRequest. */
            interface $Properties {

                /** DropRoleRequest name */
                name?: (string|null);

            }

            /** Shape of a DropRoleRequest. */
            type $Shape = ringkv.v1.DropRoleRequest.$Properties;
        }

        /**
         * Properties of a DropRoleResponse.
         * @deprecated Use ringkv.v1.DropRoleResponse.$Properties instead.
         */
        interface IDropRoleResponse extends ringkv.v1.DropRoleResponse.$Properties {
        }

        /** Represents a DropRoleResponse. */
        class DropRoleResponse {

            /**
             * Constructs a new DropRoleResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.DropRoleResponse.$Properties);

            /**
             * Encodes the specified DropRoleResponse message. Does not implicitly {@link ringkv.v1.DropRoleResponse.verify|verify} messages.
             * @param message DropRoleResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.DropRoleResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DropRoleResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.DropRoleResponse & ringkv.v1.DropRoleResponse.$Shape} DropRoleResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.DropRoleResponse & ringkv.v1.DropRoleResponse.$Shape;
        }

        namespace DropRoleResponse {

            /** Properties of a DropRoleResponse. */
            interface $Properties {

            }

            /** Shape of a DropRoleResponse. */
            type $Shape = ringkv.v1.DropRoleResponse.$Properties;
        }

        /**
         * Properties of a ChangeRoleRequest.
         * @deprecated Use ringkv.v1.ChangeRoleRequest.$Properties instead.
         */
        interface IChangeRoleRequest extends ringkv.v1.ChangeRoleRequest.$Properties {
        }

        /** Represents a ChangeRoleRequest. */
        class ChangeRoleRequest {

            /**
             * Constructs a new ChangeRoleRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ChangeRoleRequest.$Properties);

            /** ChangeRoleRequest name. */
            name: string;

            /** ChangeRoleRequest grant. */
            grant: ringkv.v1.Right.$Properties[];

            /** ChangeRoleRequest revoke. */
            revoke: ringkv.v1.Right.$Properties[];

            /**
             * Encodes the specified ChangeRoleRequest message. Does not implicitly {@link ringkv.v1.ChangeRoleRequest.verify|verify} messages.
             * @param message ChangeRoleRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ChangeRoleRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ChangeRoleRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ChangeRoleRequest & ringkv.v1.ChangeRoleRequest.$Shape} ChangeRoleRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ChangeRoleRequest & ringkv.v1.ChangeRoleRequest.$Shape;
        }

        namespace ChangeRoleRequest {

            /** Properties of a ChangeRoleRequest. */
            interface $Properties {

                /** ChangeRoleRequest name */
                name?: (string|null);

                /** ChangeRoleRequest grant */
                grant?: (ringkv.v1.Right.$Properties[]|null);

                /** ChangeRoleRequest revoke */
                revoke?: (ringkv.v1.Right.$Properties[]|null);

            }

            /** Shape of a ChangeRoleRequest. */
            type $Shape = ringkv.v1.ChangeRoleRequest.$Properties;
        }

        /**
         * Properties of an InviteNodeRequest.
         * @deprecated Use ringkv.v1.InviteNodeRequest.$Properties instead.
         */
        interface IInviteNodeRequest extends ringkv.v1.InviteNodeRequest.$Properties {
        }

        /** Represents an InviteNodeRequest. */
        class InviteNodeRequest {

            /**
             * Constructs a new InviteNodeRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.InviteNodeRequest.$Properties);

            /** InviteNodeRequest hosts. */
            hosts: string[];

            /** InviteNodeRequest secretHash. */
            secretHash: Uint8Array;

            /** InviteNodeRequest sealed. */
            sealed: Uint8Array;

            /** InviteNodeRequest lifeMs. */
            lifeMs: number;

            /**
             * Encodes the specified InviteNodeRequest message. Does not implicitly {@link ringkv.v1.InviteNodeRequest.verify|verify} messages.
             * @param message InviteNodeRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.InviteNodeRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an InviteNodeRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.InviteNodeRequest & ringkv.v1.InviteNodeRequest.$Shape} InviteNodeRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.InviteNodeRequest & ringkv.v1.InviteNodeRequest.$Shape;
        }

        namespace InviteNodeRequest {

            /** Properties of an InviteNodeRequest. */
            interface $Properties {

                /** InviteNodeRequest hosts */
                hosts?: (string[]|null);

                /** InviteNodeRequest secretHash */
                secretHash?: (Uint8Array|null);

                /** InviteNodeRequest sealed */
                sealed?: (Uint8Array|null);

                /** InviteNodeRequest lifeMs */
                lifeMs?: (number|null);

            }

            /** Shape of an InviteNodeRequest. */
            type $Shape = ringkv.v1.InviteNodeRequest.$Properties;
        }

        /**
         * Properties of an InvitationInfo.
         * @deprecated Use ringkv.v1.InvitationInfo.$Properties instead.
         */
        interface IInvitationInfo extends ringkv.v1.InvitationInfo.$Properties {
        }

        /** Represents an InvitationInfo. */
        class InvitationInfo {

            /**
             * Constructs a new InvitationInfo.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.InvitationInfo.$Properties);

            /** InvitationInfo id. */
            id: string;

            /** InvitationInfo hosts. */
            hosts: string[];

            /** InvitationInfo until. */
            until: number;

            /** InvitationInfo taken. */
            taken: boolean;

            /**
             * Encodes the specified InvitationInfo message. Does not implicitly {@link ringkv.v1.InvitationInfo.verify|verify} messages.
             * @param message InvitationInfo message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.InvitationInfo.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an InvitationInfo message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.InvitationInfo & ringkv.v1.InvitationInfo.$Shape} InvitationInfo
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.InvitationInfo & ringkv.v1.InvitationInfo.$Shape;
        }

        namespace InvitationInfo {

            /** Properties of an InvitationInfo. */
            interface $Properties {

                /** InvitationInfo id */
                id?: (string|null);

                /** InvitationInfo hosts */
                hosts?: (string[]|null);

                /** InvitationInfo until */
                until?: (number|null);

                /** InvitationInfo taken */
                taken?: (boolean|null);

            }

            /** Shape of an InvitationInfo. */
            type $Shape = ringkv.v1.InvitationInfo.$Properties;
        }

        /**
         * Properties of a ListInvitationsRequest.
         * @deprecated Use ringkv.v1.ListInvitationsRequest.$Properties instead.
         */
        interface IListInvitationsRequest extends ringkv.v1.ListInvitationsRequest.$Properties {
        }

        /** Represents a ListInvitationsRequest. */
        class ListInvitationsRequest {

            /**
             * Constructs a new ListInvitationsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListInvitationsRequest.$Properties);

            /**
             * Encodes the specified ListInvitationsRequest message. Does not implicitly {@link ringkv.v1.ListInvitationsRequest.verify|verify} messages.
             * @param message ListInvitationsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListInvitationsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListInvitationsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListInvitationsRequest & ringkv.v1.ListInvitationsRequest.$Shape} ListInvitationsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListInvitationsRequest & ringkv.v1.ListInvitationsRequest.$Shape;
        }

        namespace ListInvitationsRequest {

            /** Properties of a ListInvitationsRequest. */
            interface $Properties {

            }

            /** Shape of a ListInvitationsRequest. */
            type $Shape = ringkv.v1.ListInvitationsRequest.$Properties;
        }

        /**
         * Properties of a ListInvitationsResponse.
         * @deprecated Use ringkv.v1.ListInvitationsResponse.$Properties instead.
         */
        interface IListInvitationsResponse extends ringkv.v1.ListInvitationsResponse.$Properties {
        }

        /** Represents a ListInvitationsResponse. */
        class ListInvitationsResponse {

            /**
             * Constructs a new ListInvitationsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListInvitationsResponse.$Properties);

            /** ListInvitationsResponse invitations. */
            invitations: ringkv.v1.InvitationInfo.$Properties[];

            /**
             * Encodes the specified ListInvitationsResponse message. Does not implicitly {@link ringkv.v1.ListInvitationsResponse.verify|verify} messages.
             * @param message ListInvitationsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListInvitationsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListInvitationsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListInvitationsResponse & ringkv.v1.ListInvitationsResponse.$Shape} ListInvitationsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListInvitationsResponse & ringkv.v1.ListInvitationsResponse.$Shape;
        }

        namespace ListInvitationsResponse {

            /** Properties of a ListInvitationsResponse. */
            interface $Properties {

                /** ListInvitationsResponse invitations */
                invitations?: (ringkv.v1.InvitationInfo.$Properties[]|null);

            }

            /** Shape of a ListInvitationsResponse. */
            type $Shape = ringkv.v1.ListInvitationsResponse.$Properties;
        }

        /**
         * Properties of a WithdrawInvitationRequest.
         * @deprecated Use ringkv.v1.WithdrawInvitationRequest.$Properties instead.
         */
        interface IWithdrawInvitationRequest extends ringkv.v1.WithdrawInvitationRequest.$Properties {
        }

        /** Represents a WithdrawInvitationRequest. */
        class WithdrawInvitationRequest {

            /**
             * Constructs a new WithdrawInvitationRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.WithdrawInvitationRequest.$Properties);

            /** WithdrawInvitationRequest id. */
            id: string;

            /**
             * Encodes the specified WithdrawInvitationRequest message. Does not implicitly {@link ringkv.v1.WithdrawInvitationRequest.verify|verify} messages.
             * @param message WithdrawInvitationRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.WithdrawInvitationRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a WithdrawInvitationRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.WithdrawInvitationRequest & ringkv.v1.WithdrawInvitationRequest.$Shape} WithdrawInvitationRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.WithdrawInvitationRequest & ringkv.v1.WithdrawInvitationRequest.$Shape;
        }

        namespace WithdrawInvitationRequest {

            /** Properties of a WithdrawInvitationRequest. */
            interface $Properties {

                /** WithdrawInvitationRequest id */
                id?: (string|null);

            }

            /** Shape of a WithdrawInvitationRequest. */
            type $Shape = ringkv.v1.WithdrawInvitationRequest.$Properties;
        }

        /**
         * Properties of a WithdrawInvitationResponse.
         * @deprecated Use ringkv.v1.WithdrawInvitationResponse.$Properties instead.
         */
        interface IWithdrawInvitationResponse extends ringkv.v1.WithdrawInvitationResponse.$Properties {
        }

        /** Represents a WithdrawInvitationResponse. */
        class WithdrawInvitationResponse {

            /**
             * Constructs a new WithdrawInvitationResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.WithdrawInvitationResponse.$Properties);

            /**
             * Encodes the specified WithdrawInvitationResponse message. Does not implicitly {@link ringkv.v1.WithdrawInvitationResponse.verify|verify} messages.
             * @param message WithdrawInvitationResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.WithdrawInvitationResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a WithdrawInvitationResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.WithdrawInvitationResponse & ringkv.v1.WithdrawInvitationResponse.$Shape} WithdrawInvitationResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.WithdrawInvitationResponse & ringkv.v1.WithdrawInvitationResponse.$Shape;
        }

        namespace WithdrawInvitationResponse {

            /** Properties of a WithdrawInvitationResponse. */
            interface $Properties {

            }

            /** Shape of a WithdrawInvitationResponse. */
            type $Shape = ringkv.v1.WithdrawInvitationResponse.$Properties;
        }

        /**
         * Properties of a TakeInvitationRequest.
         * @deprecated Use ringkv.v1.TakeInvitationRequest.$Properties instead.
         */
        interface ITakeInvitationRequest extends ringkv.v1.TakeInvitationRequest.$Properties {
        }

        /** Represents a TakeInvitationRequest. */
        class TakeInvitationRequest {

            /**
             * Constructs a new TakeInvitationRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.TakeInvitationRequest.$Properties);

            /** TakeInvitationRequest secretHash. */
            secretHash: Uint8Array;

            /** TakeInvitationRequest directory. */
            directory: string;

            /**
             * Encodes the specified TakeInvitationRequest message. Does not implicitly {@link ringkv.v1.TakeInvitationRequest.verify|verify} messages.
             * @param message TakeInvitationRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.TakeInvitationRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TakeInvitationRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.TakeInvitationRequest & ringkv.v1.TakeInvitationRequest.$Shape} TakeInvitationRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.TakeInvitationRequest & ringkv.v1.TakeInvitationRequest.$Shape;
        }

        namespace TakeInvitationRequest {

            /** Properties of a TakeInvitationRequest. */
            interface $Properties {

                /** TakeInvitationRequest secretHash */
                secretHash?: (Uint8Array|null);

                /** TakeInvitationRequest directory */
                directory?: (string|null);

            }

            /** Shape of a TakeInvitationRequest. */
            type $Shape = ringkv.v1.TakeInvitationRequest.$Properties;
        }

        /**
         * Properties of a TakeInvitationResponse.
         * @deprecated Use ringkv.v1.TakeInvitationResponse.$Properties instead.
         */
        interface ITakeInvitationResponse extends ringkv.v1.TakeInvitationResponse.$Properties {
        }

        /** Represents a TakeInvitationResponse. */
        class TakeInvitationResponse {

            /**
             * Constructs a new TakeInvitationResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.TakeInvitationResponse.$Properties);

            /** TakeInvitationResponse sealed. */
            sealed: Uint8Array;

            /**
             * Encodes the specified TakeInvitationResponse message. Does not implicitly {@link ringkv.v1.TakeInvitationResponse.verify|verify} messages.
             * @param message TakeInvitationResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.TakeInvitationResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TakeInvitationResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.TakeInvitationResponse & ringkv.v1.TakeInvitationResponse.$Shape} TakeInvitationResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.TakeInvitationResponse & ringkv.v1.TakeInvitationResponse.$Shape;
        }

        namespace TakeInvitationResponse {

            /** Properties of a TakeInvitationResponse. */
            interface $Properties {

                /** TakeInvitationResponse sealed */
                sealed?: (Uint8Array|null);

            }

            /** Shape of a TakeInvitationResponse. */
            type $Shape = ringkv.v1.TakeInvitationResponse.$Properties;
        }

        /**
         * Properties of a RevokedCertificate.
         * @deprecated Use ringkv.v1.RevokedCertificate.$Properties instead.
         */
        interface IRevokedCertificate extends ringkv.v1.RevokedCertificate.$Properties {
        }

        /** Represents a RevokedCertificate. */
        class RevokedCertificate {

            /**
             * Constructs a new RevokedCertificate.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RevokedCertificate.$Properties);

            /** RevokedCertificate serial. */
            serial: string;

            /** RevokedCertificate name. */
            name: string;

            /** RevokedCertificate endsAt. */
            endsAt: number;

            /** RevokedCertificate ofUser. */
            ofUser: boolean;

            /** RevokedCertificate fingerprint. */
            fingerprint: string;

            /**
             * Encodes the specified RevokedCertificate message. Does not implicitly {@link ringkv.v1.RevokedCertificate.verify|verify} messages.
             * @param message RevokedCertificate message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RevokedCertificate.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RevokedCertificate message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RevokedCertificate & ringkv.v1.RevokedCertificate.$Shape} RevokedCertificate
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RevokedCertificate & ringkv.v1.RevokedCertificate.$Shape;
        }

        namespace RevokedCertificate {

            /** Properties of a RevokedCertificate. */
            interface $Properties {

                /** RevokedCertificate serial */
                serial?: (string|null);

                /** RevokedCertificate name */
                name?: (string|null);

                /** RevokedCertificate endsAt */
                endsAt?: (number|null);

                /** RevokedCertificate ofUser */
                ofUser?: (boolean|null);

                /** RevokedCertificate fingerprint */
                fingerprint?: (string|null);

            }

            /** Shape of a RevokedCertificate. */
            type $Shape = ringkv.v1.RevokedCertificate.$Properties;
        }

        /**
         * Properties of a RevokeCertificatesRequest.
         * @deprecated Use ringkv.v1.RevokeCertificatesRequest.$Properties instead.
         */
        interface IRevokeCertificatesRequest extends ringkv.v1.RevokeCertificatesRequest.$Properties {
        }

        /** Represents a RevokeCertificatesRequest. */
        class RevokeCertificatesRequest {

            /**
             * Constructs a new RevokeCertificatesRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RevokeCertificatesRequest.$Properties);

            /** RevokeCertificatesRequest certificates. */
            certificates: ringkv.v1.RevokedCertificate.$Properties[];

            /** RevokeCertificatesRequest force. */
            force: boolean;

            /**
             * Encodes the specified RevokeCertificatesRequest message. Does not implicitly {@link ringkv.v1.RevokeCertificatesRequest.verify|verify} messages.
             * @param message RevokeCertificatesRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RevokeCertificatesRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RevokeCertificatesRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RevokeCertificatesRequest & ringkv.v1.RevokeCertificatesRequest.$Shape} RevokeCertificatesRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RevokeCertificatesRequest & ringkv.v1.RevokeCertificatesRequest.$Shape;
        }

        namespace RevokeCertificatesRequest {

            /** Properties of a RevokeCertificatesRequest. */
            interface $Properties {

                /** RevokeCertificatesRequest certificates */
                certificates?: (ringkv.v1.RevokedCertificate.$Properties[]|null);

                /** RevokeCertificatesRequest force */
                force?: (boolean|null);

            }

            /** Shape of a RevokeCertificatesRequest. */
            type $Shape = ringkv.v1.RevokeCertificatesRequest.$Properties;
        }

        /**
         * Properties of a RevokeCertificatesResponse.
         * @deprecated Use ringkv.v1.RevokeCertificatesResponse.$Properties instead.
         */
        interface IRevokeCertificatesResponse extends ringkv.v1.RevokeCertificatesResponse.$Properties {
        }

        /** Represents a RevokeCertificatesResponse. */
        class RevokeCertificatesResponse {

            /**
             * Constructs a new RevokeCertificatesResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RevokeCertificatesResponse.$Properties);

            /**
             * Encodes the specified RevokeCertificatesResponse message. Does not implicitly {@link ringkv.v1.RevokeCertificatesResponse.verify|verify} messages.
             * @param message RevokeCertificatesResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RevokeCertificatesResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RevokeCertificatesResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RevokeCertificatesResponse & ringkv.v1.RevokeCertificatesResponse.$Shape} RevokeCertificatesResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RevokeCertificatesResponse & ringkv.v1.RevokeCertificatesResponse.$Shape;
        }

        namespace RevokeCertificatesResponse {

            /** Properties of a RevokeCertificatesResponse. */
            interface $Properties {

            }

            /** Shape of a RevokeCertificatesResponse. */
            type $Shape = ringkv.v1.RevokeCertificatesResponse.$Properties;
        }

        /**
         * Properties of a ListRevokedRequest.
         * @deprecated Use ringkv.v1.ListRevokedRequest.$Properties instead.
         */
        interface IListRevokedRequest extends ringkv.v1.ListRevokedRequest.$Properties {
        }

        /** Represents a ListRevokedRequest. */
        class ListRevokedRequest {

            /**
             * Constructs a new ListRevokedRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListRevokedRequest.$Properties);

            /**
             * Encodes the specified ListRevokedRequest message. Does not implicitly {@link ringkv.v1.ListRevokedRequest.verify|verify} messages.
             * @param message ListRevokedRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListRevokedRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListRevokedRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListRevokedRequest & ringkv.v1.ListRevokedRequest.$Shape} ListRevokedRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListRevokedRequest & ringkv.v1.ListRevokedRequest.$Shape;
        }

        namespace ListRevokedRequest {

            /** Properties of a ListRevokedRequest. */
            interface $Properties {

            }

            /** Shape of a ListRevokedRequest. */
            type $Shape = ringkv.v1.ListRevokedRequest.$Properties;
        }

        /**
         * Properties of a ListRevokedResponse.
         * @deprecated Use ringkv.v1.ListRevokedResponse.$Properties instead.
         */
        interface IListRevokedResponse extends ringkv.v1.ListRevokedResponse.$Properties {
        }

        /** Represents a ListRevokedResponse. */
        class ListRevokedResponse {

            /**
             * Constructs a new ListRevokedResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListRevokedResponse.$Properties);

            /** ListRevokedResponse certificates. */
            certificates: ringkv.v1.RevokedCertificate.$Properties[];

            /**
             * Encodes the specified ListRevokedResponse message. Does not implicitly {@link ringkv.v1.ListRevokedResponse.verify|verify} messages.
             * @param message ListRevokedResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListRevokedResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListRevokedResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListRevokedResponse & ringkv.v1.ListRevokedResponse.$Shape} ListRevokedResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListRevokedResponse & ringkv.v1.ListRevokedResponse.$Shape;
        }

        namespace ListRevokedResponse {

            /** Properties of a ListRevokedResponse. */
            interface $Properties {

                /** ListRevokedResponse certificates */
                certificates?: (ringkv.v1.RevokedCertificate.$Properties[]|null);

            }

            /** Shape of a ListRevokedResponse. */
            type $Shape = ringkv.v1.ListRevokedResponse.$Properties;
        }

        /**
         * Properties of an ExportRowsRequest.
         * @deprecated Use ringkv.v1.ExportRowsRequest.$Properties instead.
         */
        interface IExportRowsRequest extends ringkv.v1.ExportRowsRequest.$Properties {
        }

        /** Represents an ExportRowsRequest. */
        class ExportRowsRequest {

            /**
             * Constructs a new ExportRowsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ExportRowsRequest.$Properties);

            /** ExportRowsRequest format. */
            format: number;

            /** ExportRowsRequest keyspace. */
            keyspace: number;

            /** ExportRowsRequest start. */
            start: number;

            /** ExportRowsRequest end. */
            end: number;

            /** ExportRowsRequest at. */
            at: number;

            /** ExportRowsRequest after. */
            after: number;

            /** ExportRowsRequest cursor. */
            cursor: Uint8Array;

            /** ExportRowsRequest maxBytes. */
            maxBytes: number;

            /** ExportRowsRequest totalsOnly. */
            totalsOnly: boolean;

            /** ExportRowsRequest digestOnly. */
            digestOnly: boolean;

            /**
             * Encodes the specified ExportRowsRequest message. Does not implicitly {@link ringkv.v1.ExportRowsRequest.verify|verify} messages.
             * @param message ExportRowsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ExportRowsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ExportRowsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ExportRowsRequest & ringkv.v1.ExportRowsRequest.$Shape} ExportRowsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ExportRowsRequest & ringkv.v1.ExportRowsRequest.$Shape;
        }

        namespace ExportRowsRequest {

            /** Properties of an ExportRowsRequest. */
            interface $Properties {

                /** ExportRowsRequest format */
                format?: (number|null);

                /** ExportRowsRequest keyspace */
                keyspace?: (number|null);

                /** ExportRowsRequest start */
                start?: (number|null);

                /** ExportRowsRequest end */
                end?: (number|null);

                /** ExportRowsRequest at */
                at?: (number|null);

                /** ExportRowsRequest after */
                after?: (number|null);

                /** ExportRowsRequest cursor */
                cursor?: (Uint8Array|null);

                /** ExportRowsRequest maxBytes */
                maxBytes?: (number|null);

                /** ExportRowsRequest totalsOnly */
                totalsOnly?: (boolean|null);

                /** ExportRowsRequest digestOnly */
                digestOnly?: (boolean|null);

            }

            /** Shape of an ExportRowsRequest. */
            type $Shape = ringkv.v1.ExportRowsRequest.$Properties;
        }

        /**
         * Properties of an ExportRowsResponse.
         * @deprecated Use ringkv.v1.ExportRowsResponse.$Properties instead.
         */
        interface IExportRowsResponse extends ringkv.v1.ExportRowsResponse.$Properties {
        }

        /** Represents an ExportRowsResponse. */
        class ExportRowsResponse {

            /**
             * Constructs a new ExportRowsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ExportRowsResponse.$Properties);

            /** ExportRowsResponse block. */
            block: Uint8Array;

            /** ExportRowsResponse cursor. */
            cursor: Uint8Array;

            /** ExportRowsResponse totals. */
            totals?: (ringkv.v1.RowTotals.$Properties|null);

            /** ExportRowsResponse digest. */
            digest?: (ringkv.v1.RowTotals.$Properties|null);

            /**
             * Encodes the specified ExportRowsResponse message. Does not implicitly {@link ringkv.v1.ExportRowsResponse.verify|verify} messages.
             * @param message ExportRowsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ExportRowsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ExportRowsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ExportRowsResponse & ringkv.v1.ExportRowsResponse.$Shape} ExportRowsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ExportRowsResponse & ringkv.v1.ExportRowsResponse.$Shape;
        }

        namespace ExportRowsResponse {

            /** Properties of an ExportRowsResponse. */
            interface $Properties {

                /** ExportRowsResponse block */
                block?: (Uint8Array|null);

                /** ExportRowsResponse cursor */
                cursor?: (Uint8Array|null);

                /** ExportRowsResponse totals */
                totals?: (ringkv.v1.RowTotals.$Properties|null);

                /** ExportRowsResponse digest */
                digest?: (ringkv.v1.RowTotals.$Properties|null);

            }

            /** Shape of an ExportRowsResponse. */
            type $Shape = ringkv.v1.ExportRowsResponse.$Properties;
        }

        /**
         * Properties of a RowTotals.
         * @deprecated Use ringkv.v1.RowTotals.$Properties instead.
         */
        interface IRowTotals extends ringkv.v1.RowTotals.$Properties {
        }

        /** Represents a RowTotals. */
        class RowTotals {

            /**
             * Constructs a new RowTotals.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RowTotals.$Properties);

            /** RowTotals rows. */
            rows: number;

            /** RowTotals bytes. */
            bytes: number;

            /** RowTotals checksum. */
            checksum: string;

            /**
             * Encodes the specified RowTotals message. Does not implicitly {@link ringkv.v1.RowTotals.verify|verify} messages.
             * @param message RowTotals message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RowTotals.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RowTotals message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RowTotals & ringkv.v1.RowTotals.$Shape} RowTotals
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RowTotals & ringkv.v1.RowTotals.$Shape;
        }

        namespace RowTotals {

            /** Properties of a RowTotals. */
            interface $Properties {

                /** RowTotals rows */
                rows?: (number|null);

                /** RowTotals bytes */
                bytes?: (number|null);

                /** RowTotals checksum */
                checksum?: (string|null);

            }

            /** Shape of a RowTotals. */
            type $Shape = ringkv.v1.RowTotals.$Properties;
        }

        /**
         * Properties of an ExportMetadataRequest.
         * @deprecated Use ringkv.v1.ExportMetadataRequest.$Properties instead.
         */
        interface IExportMetadataRequest extends ringkv.v1.ExportMetadataRequest.$Properties {
        }

        /** Represents an ExportMetadataRequest. */
        class ExportMetadataRequest {

            /**
             * Constructs a new ExportMetadataRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ExportMetadataRequest.$Properties);

            /** ExportMetadataRequest after. */
            after: number;

            /** ExportMetadataRequest at. */
            at: number;

            /**
             * Encodes the specified ExportMetadataRequest message. Does not implicitly {@link ringkv.v1.ExportMetadataRequest.verify|verify} messages.
             * @param message ExportMetadataRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ExportMetadataRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ExportMetadataRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ExportMetadataRequest & ringkv.v1.ExportMetadataRequest.$Shape} ExportMetadataRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ExportMetadataRequest & ringkv.v1.ExportMetadataRequest.$Shape;
        }

        namespace ExportMetadataRequest {

            /** Properties of an ExportMetadataRequest. */
            interface $Properties {

                /** ExportMetadataRequest after */
                after?: (number|null);

                /** ExportMetadataRequest at */
                at?: (number|null);

            }

            /** Shape of an ExportMetadataRequest. */
            type $Shape = ringkv.v1.ExportMetadataRequest.$Properties;
        }

        /**
         * Properties of an ExportMetadataResponse.
         * @deprecated Use ringkv.v1.ExportMetadataResponse.$Properties instead.
         */
        interface IExportMetadataResponse extends ringkv.v1.ExportMetadataResponse.$Properties {
        }

        /** Represents an ExportMetadataResponse. */
        class ExportMetadataResponse {

            /**
             * Constructs a new ExportMetadataResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ExportMetadataResponse.$Properties);

            /** ExportMetadataResponse json. */
            json: string;

            /**
             * Encodes the specified ExportMetadataResponse message. Does not implicitly {@link ringkv.v1.ExportMetadataResponse.verify|verify} messages.
             * @param message ExportMetadataResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ExportMetadataResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ExportMetadataResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ExportMetadataResponse & ringkv.v1.ExportMetadataResponse.$Shape} ExportMetadataResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ExportMetadataResponse & ringkv.v1.ExportMetadataResponse.$Shape;
        }

        namespace ExportMetadataResponse {

            /** Properties of an ExportMetadataResponse. */
            interface $Properties {

                /** ExportMetadataResponse json */
                json?: (string|null);

            }

            /** Shape of an ExportMetadataResponse. */
            type $Shape = ringkv.v1.ExportMetadataResponse.$Properties;
        }

        /**
         * Properties of a ProtectBackupRequest.
         * @deprecated Use ringkv.v1.ProtectBackupRequest.$Properties instead.
         */
        interface IProtectBackupRequest extends ringkv.v1.ProtectBackupRequest.$Properties {
        }

        /** Represents a ProtectBackupRequest. */
        class ProtectBackupRequest {

            /**
             * Constructs a new ProtectBackupRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ProtectBackupRequest.$Properties);

            /** ProtectBackupRequest name. */
            name: string;

            /** ProtectBackupRequest at. */
            at: number;

            /** ProtectBackupRequest maxAgeMs. */
            maxAgeMs: number;

            /** ProtectBackupRequest keyspaces. */
            keyspaces: string[];

            /** ProtectBackupRequest backedUpTo. */
            backedUpTo: number;

            /** ProtectBackupRequest staleAfterMs. */
            staleAfterMs: number;

            /** ProtectBackupRequest problem. */
            problem: string;

            /**
             * Encodes the specified ProtectBackupRequest message. Does not implicitly {@link ringkv.v1.ProtectBackupRequest.verify|verify} messages.
             * @param message ProtectBackupRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ProtectBackupRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ProtectBackupRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ProtectBackupRequest & ringkv.v1.ProtectBackupRequest.$Shape} ProtectBackupRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ProtectBackupRequest & ringkv.v1.ProtectBackupRequest.$Shape;
        }

        namespace ProtectBackupRequest {

            /** Properties of a ProtectBackupRequest. */
            interface $Properties {

                /** ProtectBackupRequest name */
                name?: (string|null);

                /** ProtectBackupRequest at */
                at?: (number|null);

                /** ProtectBackupRequest maxAgeMs */
                maxAgeMs?: (number|null);

                /** ProtectBackupRequest keyspaces */
                keyspaces?: (string[]|null);

                /** ProtectBackupRequest backedUpTo */
                backedUpTo?: (number|null);

                /** ProtectBackupRequest staleAfterMs */
                staleAfterMs?: (number|null);

                /** ProtectBackupRequest problem */
                problem?: (string|null);

            }

            /** Shape of a ProtectBackupRequest. */
            type $Shape = ringkv.v1.ProtectBackupRequest.$Properties;
        }

        /**
         * Properties of a BackupInfo.
         * @deprecated Use ringkv.v1.BackupInfo.$Properties instead.
         */
        interface IBackupInfo extends ringkv.v1.BackupInfo.$Properties {
        }

        /** Represents a BackupInfo. */
        class BackupInfo {

            /**
             * Constructs a new BackupInfo.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.BackupInfo.$Properties);

            /** BackupInfo name. */
            name: string;

            /** BackupInfo at. */
            at: number;

            /** BackupInfo maxAgeMs. */
            maxAgeMs: number;

            /** BackupInfo backedUpTo. */
            backedUpTo: number;

            /** BackupInfo staleAfterMs. */
            staleAfterMs: number;

            /** BackupInfo now. */
            now: number;

            /** BackupInfo problem. */
            problem: string;

            /**
             * Encodes the specified BackupInfo message. Does not implicitly {@link ringkv.v1.BackupInfo.verify|verify} messages.
             * @param message BackupInfo message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.BackupInfo.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BackupInfo message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.BackupInfo & ringkv.v1.BackupInfo.$Shape} BackupInfo
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.BackupInfo & ringkv.v1.BackupInfo.$Shape;
        }

        namespace BackupInfo {

            /** Properties of a BackupInfo. */
            interface $Properties {

                /** BackupInfo name */
                name?: (string|null);

                /** BackupInfo at */
                at?: (number|null);

                /** BackupInfo maxAgeMs */
                maxAgeMs?: (number|null);

                /** BackupInfo backedUpTo */
                backedUpTo?: (number|null);

                /** BackupInfo staleAfterMs */
                staleAfterMs?: (number|null);

                /** BackupInfo now */
                now?: (number|null);

                /** BackupInfo problem */
                problem?: (string|null);

            }

            /** Shape of a BackupInfo. */
            type $Shape = ringkv.v1.BackupInfo.$Properties;
        }

        /**
         * Properties of a ReleaseBackupRequest.
         * @deprecated Use ringkv.v1.ReleaseBackupRequest.$Properties instead.
         */
        interface IReleaseBackupRequest extends ringkv.v1.ReleaseBackupRequest.$Properties {
        }

        /** Represents a ReleaseBackupRequest. */
        class ReleaseBackupRequest {

            /**
             * Constructs a new ReleaseBackupRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ReleaseBackupRequest.$Properties);

            /** ReleaseBackupRequest name. */
            name: string;

            /**
             * Encodes the specified ReleaseBackupRequest message. Does not implicitly {@link ringkv.v1.ReleaseBackupRequest.verify|verify} messages.
             * @param message ReleaseBackupRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ReleaseBackupRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReleaseBackupRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ReleaseBackupRequest & ringkv.v1.ReleaseBackupRequest.$Shape} ReleaseBackupRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ReleaseBackupRequest & ringkv.v1.ReleaseBackupRequest.$Shape;
        }

        namespace ReleaseBackupRequest {

            /** Properties of a ReleaseBackupRequest. */
            interface $Properties {

                /** ReleaseBackupRequest name */
                name?: (string|null);

            }

            /** Shape of a ReleaseBackupRequest. */
            type $Shape = ringkv.v1.ReleaseBackupRequest.$Properties;
        }

        /**
         * Properties of a ReleaseBackupResponse.
         * @deprecated Use ringkv.v1.ReleaseBackupResponse.$Properties instead.
         */
        interface IReleaseBackupResponse extends ringkv.v1.ReleaseBackupResponse.$Properties {
        }

        /** Represents a ReleaseBackupResponse. */
        class ReleaseBackupResponse {

            /**
             * Constructs a new ReleaseBackupResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ReleaseBackupResponse.$Properties);

            /**
             * Encodes the specified ReleaseBackupResponse message. Does not implicitly {@link ringkv.v1.ReleaseBackupResponse.verify|verify} messages.
             * @param message ReleaseBackupResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ReleaseBackupResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReleaseBackupResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ReleaseBackupResponse & ringkv.v1.ReleaseBackupResponse.$Shape} ReleaseBackupResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ReleaseBackupResponse & ringkv.v1.ReleaseBackupResponse.$Shape;
        }

        namespace ReleaseBackupResponse {

            /** Properties of a ReleaseBackupResponse. */
            interface $Properties {

            }

            /** Shape of a ReleaseBackupResponse. */
            type $Shape = ringkv.v1.ReleaseBackupResponse.$Properties;
        }

        /**
         * Properties of a ListBackupsRequest.
         * @deprecated Use ringkv.v1.ListBackupsRequest.$Properties instead.
         */
        interface IListBackupsRequest extends ringkv.v1.ListBackupsRequest.$Properties {
        }

        /** Represents a ListBackupsRequest. */
        class ListBackupsRequest {

            /**
             * Constructs a new ListBackupsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListBackupsRequest.$Properties);

            /**
             * Encodes the specified ListBackupsRequest message. Does not implicitly {@link ringkv.v1.ListBackupsRequest.verify|verify} messages.
             * @param message ListBackupsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListBackupsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListBackupsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListBackupsRequest & ringkv.v1.ListBackupsRequest.$Shape} ListBackupsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListBackupsRequest & ringkv.v1.ListBackupsRequest.$Shape;
        }

        namespace ListBackupsRequest {

            /** Properties of a ListBackupsRequest. */
            interface $Properties {

            }

            /** Shape of a ListBackupsRequest. */
            type $Shape = ringkv.v1.ListBackupsRequest.$Properties;
        }

        /**
         * Properties of a ListBackupsResponse.
         * @deprecated Use ringkv.v1.ListBackupsResponse.$Properties instead.
         */
        interface IListBackupsResponse extends ringkv.v1.ListBackupsResponse.$Properties {
        }

        /** Represents a ListBackupsResponse. */
        class ListBackupsResponse {

            /**
             * Constructs a new ListBackupsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListBackupsResponse.$Properties);

            /** ListBackupsResponse backups. */
            backups: ringkv.v1.BackupInfo.$Properties[];

            /**
             * Encodes the specified ListBackupsResponse message. Does not implicitly {@link ringkv.v1.ListBackupsResponse.verify|verify} messages.
             * @param message ListBackupsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListBackupsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListBackupsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListBackupsResponse & ringkv.v1.ListBackupsResponse.$Shape} ListBackupsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListBackupsResponse & ringkv.v1.ListBackupsResponse.$Shape;
        }

        namespace ListBackupsResponse {

            /** Properties of a ListBackupsResponse. */
            interface $Properties {

                /** ListBackupsResponse backups */
                backups?: (ringkv.v1.BackupInfo.$Properties[]|null);

            }

            /** Shape of a ListBackupsResponse. */
            type $Shape = ringkv.v1.ListBackupsResponse.$Properties;
        }

        /**
         * Properties of a BeginImportRequest.
         * @deprecated Use ringkv.v1.BeginImportRequest.$Properties instead.
         */
        interface IBeginImportRequest extends ringkv.v1.BeginImportRequest.$Properties {
        }

        /** Represents a BeginImportRequest. */
        class BeginImportRequest {

            /**
             * Constructs a new BeginImportRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.BeginImportRequest.$Properties);

            /** BeginImportRequest label. */
            label: string;

            /** BeginImportRequest partition. */
            partition?: (ringkv.v1.PartitionRule.$Properties|null);

            /** BeginImportRequest policy. */
            policy: ringkv.v1.ConflictPolicy;

            /** BeginImportRequest retentionMs. */
            retentionMs: number;

            /** BeginImportRequest quotaBytes. */
            quotaBytes: number;

            /** BeginImportRequest asOf. */
            asOf: number;

            /** BeginImportRequest lastSourceId. */
            lastSourceId: number;

            /** BeginImportRequest note. */
            note: string;

            /**
             * Encodes the specified BeginImportRequest message. Does not implicitly {@link ringkv.v1.BeginImportRequest.verify|verify} messages.
             * @param message BeginImportRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.BeginImportRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BeginImportRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.BeginImportRequest & ringkv.v1.BeginImportRequest.$Shape} BeginImportRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.BeginImportRequest & ringkv.v1.BeginImportRequest.$Shape;
        }

        namespace BeginImportRequest {

            /** Properties of a BeginImportRequest. */
            interface $Properties {

                /** BeginImportRequest label */
                label?: (string|null);

                /** BeginImportRequest partition */
                partition?: (ringkv.v1.PartitionRule.$Properties|null);

                /** BeginImportRequest policy */
                policy?: (ringkv.v1.ConflictPolicy|null);

                /** BeginImportRequest retentionMs */
                retentionMs?: (number|null);

                /** BeginImportRequest quotaBytes */
                quotaBytes?: (number|null);

                /** BeginImportRequest asOf */
                asOf?: (number|null);

                /** BeginImportRequest lastSourceId */
                lastSourceId?: (number|null);

                /** BeginImportRequest note */
                note?: (string|null);

            }

            /** Shape of a BeginImportRequest. */
            type $Shape = ringkv.v1.BeginImportRequest.$Properties;
        }

        /**
         * Properties of an ImportInfo.
         * @deprecated Use ringkv.v1.ImportInfo.$Properties instead.
         */
        interface IImportInfo extends ringkv.v1.ImportInfo.$Properties {
        }

        /** Represents an ImportInfo. */
        class ImportInfo {

            /**
             * Constructs a new ImportInfo.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ImportInfo.$Properties);

            /** ImportInfo keyspace. */
            keyspace: number;

            /** ImportInfo label. */
            label: string;

            /** ImportInfo note. */
            note: string;

            /** ImportInfo asOf. */
            asOf: number;

            /** ImportInfo createdAt. */
            createdAt: number;

            /** ImportInfo updatedAt. */
            updatedAt: number;

            /**
             * Encodes the specified ImportInfo message. Does not implicitly {@link ringkv.v1.ImportInfo.verify|verify} messages.
             * @param message ImportInfo message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ImportInfo.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ImportInfo message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ImportInfo & ringkv.v1.ImportInfo.$Shape} ImportInfo
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ImportInfo & ringkv.v1.ImportInfo.$Shape;
        }

        namespace ImportInfo {

            /** Properties of an ImportInfo. */
            interface $Properties {

                /** ImportInfo keyspace */
                keyspace?: (number|null);

                /** ImportInfo label */
                label?: (string|null);

                /** ImportInfo note */
                note?: (string|null);

                /** ImportInfo asOf */
                asOf?: (number|null);

                /** ImportInfo createdAt */
                createdAt?: (number|null);

                /** ImportInfo updatedAt */
                updatedAt?: (number|null);

            }

            /** Shape of an ImportInfo. */
            type $Shape = ringkv.v1.ImportInfo.$Properties;
        }

        /**
         * Properties of a NoteImportRequest.
         * @deprecated Use ringkv.v1.NoteImportRequest.$Properties instead.
         */
        interface INoteImportRequest extends ringkv.v1.NoteImportRequest.$Properties {
        }

        /** Represents a NoteImportRequest. */
        class NoteImportRequest {

            /**
             * Constructs a new NoteImportRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.NoteImportRequest.$Properties);

            /** NoteImportRequest keyspace. */
            keyspace: number;

            /** NoteImportRequest note. */
            note: string;

            /**
             * Encodes the specified NoteImportRequest message. Does not implicitly {@link ringkv.v1.NoteImportRequest.verify|verify} messages.
             * @param message NoteImportRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.NoteImportRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a NoteImportRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.NoteImportRequest & ringkv.v1.NoteImportRequest.$Shape} NoteImportRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.NoteImportRequest & ringkv.v1.NoteImportRequest.$Shape;
        }

        namespace NoteImportRequest {

            /** Properties of a NoteImportRequest. */
            interface $Properties {

                /** NoteImportRequest keyspace */
                keyspace?: (number|null);

                /** NoteImportRequest note */
                note?: (string|null);

            }

            /** Shape of a NoteImportRequest. */
            type $Shape = ringkv.v1.NoteImportRequest.$Properties;
        }

        /**
         * Properties of an AbortImportRequest.
         * @deprecated Use ringkv.v1.AbortImportRequest.$Properties instead.
         */
        interface IAbortImportRequest extends ringkv.v1.AbortImportRequest.$Properties {
        }

        /** Represents an AbortImportRequest. */
        class AbortImportRequest {

            /**
             * Constructs a new AbortImportRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.AbortImportRequest.$Properties);

            /** AbortImportRequest keyspace. */
            keyspace: number;

            /**
             * Encodes the specified AbortImportRequest message. Does not implicitly {@link ringkv.v1.AbortImportRequest.verify|verify} messages.
             * @param message AbortImportRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.AbortImportRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an AbortImportRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.AbortImportRequest & ringkv.v1.AbortImportRequest.$Shape} AbortImportRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.AbortImportRequest & ringkv.v1.AbortImportRequest.$Shape;
        }

        namespace AbortImportRequest {

            /** Properties of an AbortImportRequest. */
            interface $Properties {

                /** AbortImportRequest keyspace */
                keyspace?: (number|null);

            }

            /** Shape of an AbortImportRequest. */
            type $Shape = ringkv.v1.AbortImportRequest.$Properties;
        }

        /**
         * Properties of an AbortImportResponse.
         * @deprecated Use ringkv.v1.AbortImportResponse.$Properties instead.
         */
        interface IAbortImportResponse extends ringkv.v1.AbortImportResponse.$Properties {
        }

        /** Represents an AbortImportResponse. */
        class AbortImportResponse {

            /**
             * Constructs a new AbortImportResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.AbortImportResponse.$Properties);

            /**
             * Encodes the specified AbortImportResponse message. Does not implicitly {@link ringkv.v1.AbortImportResponse.verify|verify} messages.
             * @param message AbortImportResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.AbortImportResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an AbortImportResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.AbortImportResponse & ringkv.v1.AbortImportResponse.$Shape} AbortImportResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.AbortImportResponse & ringkv.v1.AbortImportResponse.$Shape;
        }

        namespace AbortImportResponse {

            /** Properties of an AbortImportResponse. */
            interface $Properties {

            }

            /** Shape of an AbortImportResponse. */
            type $Shape = ringkv.v1.AbortImportResponse.$Properties;
        }

        /**
         * Properties of a ListImportsRequest.
         * @deprecated Use ringkv.v1.ListImportsRequest.$Properties instead.
         */
        interface IListImportsRequest extends ringkv.v1.ListImportsRequest.$Properties {
        }

        /** Represents a ListImportsRequest. */
        class ListImportsRequest {

            /**
             * Constructs a new ListImportsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListImportsRequest.$Properties);

            /**
             * Encodes the specified ListImportsRequest message. Does not implicitly {@link ringkv.v1.ListImportsRequest.verify|verify} messages.
             * @param message ListImportsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListImportsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListImportsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListImportsRequest & ringkv.v1.ListImportsRequest.$Shape} ListImportsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListImportsRequest & ringkv.v1.ListImportsRequest.$Shape;
        }

        namespace ListImportsRequest {

            /** Properties of a ListImportsRequest. */
            interface $Properties {

            }

            /** Shape of a ListImportsRequest. */
            type $Shape = ringkv.v1.ListImportsRequest.$Properties;
        }

        /**
         * Properties of a ListImportsResponse.
         * @deprecated Use ringkv.v1.ListImportsResponse.$Properties instead.
         */
        interface IListImportsResponse extends ringkv.v1.ListImportsResponse.$Properties {
        }

        /** Represents a ListImportsResponse. */
        class ListImportsResponse {

            /**
             * Constructs a new ListImportsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListImportsResponse.$Properties);

            /** ListImportsResponse imports. */
            imports: ringkv.v1.ImportInfo.$Properties[];

            /** ListImportsResponse keyspaces. */
            keyspaces: string[];

            /** ListImportsResponse replicas. */
            replicas: number;

            /** ListImportsResponse diskFreeBytes. */
            diskFreeBytes: number;

            /** ListImportsResponse keyBytesMax. */
            keyBytesMax: number;

            /** ListImportsResponse valueBytesMax. */
            valueBytesMax: number;

            /** ListImportsResponse secure. */
            secure: boolean;

            /** ListImportsResponse now. */
            now: number;

            /** ListImportsResponse shardStarts. */
            shardStarts: number[];

            /**
             * Encodes the specified ListImportsResponse message. Does not implicitly {@link ringkv.v1.ListImportsResponse.verify|verify} messages.
             * @param message ListImportsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListImportsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListImportsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListImportsResponse & ringkv.v1.ListImportsResponse.$Shape} ListImportsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListImportsResponse & ringkv.v1.ListImportsResponse.$Shape;
        }

        namespace ListImportsResponse {

            /** Properties of a ListImportsResponse. */
            interface $Properties {

                /** ListImportsResponse imports */
                imports?: (ringkv.v1.ImportInfo.$Properties[]|null);

                /** ListImportsResponse keyspaces */
                keyspaces?: (string[]|null);

                /** ListImportsResponse replicas */
                replicas?: (number|null);

                /** ListImportsResponse diskFreeBytes */
                diskFreeBytes?: (number|null);

                /** ListImportsResponse keyBytesMax */
                keyBytesMax?: (number|null);

                /** ListImportsResponse valueBytesMax */
                valueBytesMax?: (number|null);

                /** ListImportsResponse secure */
                secure?: (boolean|null);

                /** ListImportsResponse now */
                now?: (number|null);

                /** ListImportsResponse shardStarts */
                shardStarts?: (number[]|null);

            }

            /** Shape of a ListImportsResponse. */
            type $Shape = ringkv.v1.ListImportsResponse.$Properties;
        }

        /**
         * Properties of an ImportRowsRequest.
         * @deprecated Use ringkv.v1.ImportRowsRequest.$Properties instead.
         */
        interface IImportRowsRequest extends ringkv.v1.ImportRowsRequest.$Properties {
        }

        /** Represents an ImportRowsRequest. */
        class ImportRowsRequest {

            /**
             * Constructs a new ImportRowsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ImportRowsRequest.$Properties);

            /** ImportRowsRequest format. */
            format: number;

            /** ImportRowsRequest keyspace. */
            keyspace: number;

            /** ImportRowsRequest block. */
            block: Uint8Array;

            /**
             * Encodes the specified ImportRowsRequest message. Does not implicitly {@link ringkv.v1.ImportRowsRequest.verify|verify} messages.
             * @param message ImportRowsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ImportRowsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ImportRowsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ImportRowsRequest & ringkv.v1.ImportRowsRequest.$Shape} ImportRowsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ImportRowsRequest & ringkv.v1.ImportRowsRequest.$Shape;
        }

        namespace ImportRowsRequest {

            /** Properties of an ImportRowsRequest. */
            interface $Properties {

                /** ImportRowsRequest format */
                format?: (number|null);

                /** ImportRowsRequest keyspace */
                keyspace?: (number|null);

                /** ImportRowsRequest block */
                block?: (Uint8Array|null);

            }

            /** Shape of an ImportRowsRequest. */
            type $Shape = ringkv.v1.ImportRowsRequest.$Properties;
        }

        /**
         * Properties of an ImportRowsResponse.
         * @deprecated Use ringkv.v1.ImportRowsResponse.$Properties instead.
         */
        interface IImportRowsResponse extends ringkv.v1.ImportRowsResponse.$Properties {
        }

        /** Represents an ImportRowsResponse. */
        class ImportRowsResponse {

            /**
             * Constructs a new ImportRowsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ImportRowsResponse.$Properties);

            /**
             * Encodes the specified ImportRowsResponse message. Does not implicitly {@link ringkv.v1.ImportRowsResponse.verify|verify} messages.
             * @param message ImportRowsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ImportRowsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ImportRowsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ImportRowsResponse & ringkv.v1.ImportRowsResponse.$Shape} ImportRowsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ImportRowsResponse & ringkv.v1.ImportRowsResponse.$Shape;
        }

        namespace ImportRowsResponse {

            /** Properties of an ImportRowsResponse. */
            interface $Properties {

            }

            /** Shape of an ImportRowsResponse. */
            type $Shape = ringkv.v1.ImportRowsResponse.$Properties;
        }

        /**
         * Properties of a FinishImportRequest.
         * @deprecated Use ringkv.v1.FinishImportRequest.$Properties instead.
         */
        interface IFinishImportRequest extends ringkv.v1.FinishImportRequest.$Properties {
        }

        /** Represents a FinishImportRequest. */
        class FinishImportRequest {

            /**
             * Constructs a new FinishImportRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.FinishImportRequest.$Properties);

            /** FinishImportRequest keyspace. */
            keyspace: number;

            /** FinishImportRequest start. */
            start: number;

            /** FinishImportRequest end. */
            end: number;

            /** FinishImportRequest cursor. */
            cursor: Uint8Array;

            /**
             * Encodes the specified FinishImportRequest message. Does not implicitly {@link ringkv.v1.FinishImportRequest.verify|verify} messages.
             * @param message FinishImportRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.FinishImportRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a FinishImportRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.FinishImportRequest & ringkv.v1.FinishImportRequest.$Shape} FinishImportRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.FinishImportRequest & ringkv.v1.FinishImportRequest.$Shape;
        }

        namespace FinishImportRequest {

            /** Properties of a FinishImportRequest. */
            interface $Properties {

                /** FinishImportRequest keyspace */
                keyspace?: (number|null);

                /** FinishImportRequest start */
                start?: (number|null);

                /** FinishImportRequest end */
                end?: (number|null);

                /** FinishImportRequest cursor */
                cursor?: (Uint8Array|null);

            }

            /** Shape of a FinishImportRequest. */
            type $Shape = ringkv.v1.FinishImportRequest.$Properties;
        }

        /**
         * Properties of a FinishImportResponse.
         * @deprecated Use ringkv.v1.FinishImportResponse.$Properties instead.
         */
        interface IFinishImportResponse extends ringkv.v1.FinishImportResponse.$Properties {
        }

        /** Represents a FinishImportResponse. */
        class FinishImportResponse {

            /**
             * Constructs a new FinishImportResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.FinishImportResponse.$Properties);

            /** FinishImportResponse totals. */
            totals?: (ringkv.v1.RowTotals.$Properties|null);

            /** FinishImportResponse cursor. */
            cursor: Uint8Array;

            /** FinishImportResponse finishedAt. */
            finishedAt: number;

            /**
             * Encodes the specified FinishImportResponse message. Does not implicitly {@link ringkv.v1.FinishImportResponse.verify|verify} messages.
             * @param message FinishImportResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.FinishImportResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a FinishImportResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.FinishImportResponse & ringkv.v1.FinishImportResponse.$Shape} FinishImportResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.FinishImportResponse & ringkv.v1.FinishImportResponse.$Shape;
        }

        namespace FinishImportResponse {

            /** Properties of a FinishImportResponse. */
            interface $Properties {

                /** FinishImportResponse totals */
                totals?: (ringkv.v1.RowTotals.$Properties|null);

                /** FinishImportResponse cursor */
                cursor?: (Uint8Array|null);

                /** FinishImportResponse finishedAt */
                finishedAt?: (number|null);

            }

            /** Shape of a FinishImportResponse. */
            type $Shape = ringkv.v1.FinishImportResponse.$Properties;
        }

        /**
         * Properties of a PublishImportsRequest.
         * @deprecated Use ringkv.v1.PublishImportsRequest.$Properties instead.
         */
        interface IPublishImportsRequest extends ringkv.v1.PublishImportsRequest.$Properties {
        }

        /** Represents a PublishImportsRequest. */
        class PublishImportsRequest {

            /**
             * Constructs a new PublishImportsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.PublishImportsRequest.$Properties);

            /** PublishImportsRequest keyspaces. */
            keyspaces: ringkv.v1.PublishedKeyspace.$Properties[];

            /**
             * Encodes the specified PublishImportsRequest message. Does not implicitly {@link ringkv.v1.PublishImportsRequest.verify|verify} messages.
             * @param message PublishImportsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.PublishImportsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PublishImportsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.PublishImportsRequest & ringkv.v1.PublishImportsRequest.$Shape} PublishImportsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.PublishImportsRequest & ringkv.v1.PublishImportsRequest.$Shape;
        }

        namespace PublishImportsRequest {

            /** Properties of a PublishImportsRequest. */
            interface $Properties {

                /** PublishImportsRequest keyspaces */
                keyspaces?: (ringkv.v1.PublishedKeyspace.$Properties[]|null);

            }

            /** Shape of a PublishImportsRequest. */
            type $Shape = ringkv.v1.PublishImportsRequest.$Properties;
        }

        /**
         * Properties of a PublishedKeyspace.
         * @deprecated Use ringkv.v1.PublishedKeyspace.$Properties instead.
         */
        interface IPublishedKeyspace extends ringkv.v1.PublishedKeyspace.$Properties {
        }

        /** Represents a PublishedKeyspace. */
        class PublishedKeyspace {

            /**
             * Constructs a new PublishedKeyspace.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.PublishedKeyspace.$Properties);

            /** PublishedKeyspace keyspace. */
            keyspace: number;

            /** PublishedKeyspace name. */
            name: string;

            /** PublishedKeyspace replacedName. */
            replacedName: string;

            /** PublishedKeyspace finishedAt. */
            finishedAt: number;

            /**
             * Encodes the specified PublishedKeyspace message. Does not implicitly {@link ringkv.v1.PublishedKeyspace.verify|verify} messages.
             * @param message PublishedKeyspace message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.PublishedKeyspace.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PublishedKeyspace message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.PublishedKeyspace & ringkv.v1.PublishedKeyspace.$Shape} PublishedKeyspace
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.PublishedKeyspace & ringkv.v1.PublishedKeyspace.$Shape;
        }

        namespace PublishedKeyspace {

            /** Properties of a PublishedKeyspace. */
            interface $Properties {

                /** PublishedKeyspace keyspace */
                keyspace?: (number|null);

                /** PublishedKeyspace name */
                name?: (string|null);

                /** PublishedKeyspace replacedName */
                replacedName?: (string|null);

                /** PublishedKeyspace finishedAt */
                finishedAt?: (number|null);

            }

            /** Shape of a PublishedKeyspace. */
            type $Shape = ringkv.v1.PublishedKeyspace.$Properties;
        }

        /**
         * Properties of a PublishImportsResponse.
         * @deprecated Use ringkv.v1.PublishImportsResponse.$Properties instead.
         */
        interface IPublishImportsResponse extends ringkv.v1.PublishImportsResponse.$Properties {
        }

        /** Represents a PublishImportsResponse. */
        class PublishImportsResponse {

            /**
             * Constructs a new PublishImportsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.PublishImportsResponse.$Properties);

            /**
             * Encodes the specified PublishImportsResponse message. Does not implicitly {@link ringkv.v1.PublishImportsResponse.verify|verify} messages.
             * @param message PublishImportsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.PublishImportsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PublishImportsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.PublishImportsResponse & ringkv.v1.PublishImportsResponse.$Shape} PublishImportsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.PublishImportsResponse & ringkv.v1.PublishImportsResponse.$Shape;
        }

        namespace PublishImportsResponse {

            /** Properties of a PublishImportsResponse. */
            interface $Properties {

            }

            /** Shape of a PublishImportsResponse. */
            type $Shape = ringkv.v1.PublishImportsResponse.$Properties;
        }

        /**
         * Properties of an ImportAccessRequest.
         * @deprecated Use ringkv.v1.ImportAccessRequest.$Properties instead.
         */
        interface IImportAccessRequest extends ringkv.v1.ImportAccessRequest.$Properties {
        }

        /** Represents an ImportAccessRequest. */
        class ImportAccessRequest {

            /**
             * Constructs a new ImportAccessRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ImportAccessRequest.$Properties);

            /** ImportAccessRequest accessJson. */
            accessJson: string;

            /**
             * Encodes the specified ImportAccessRequest message. Does not implicitly {@link ringkv.v1.ImportAccessRequest.verify|verify} messages.
             * @param message ImportAccessRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ImportAccessRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ImportAccessRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ImportAccessRequest & ringkv.v1.ImportAccessRequest.$Shape} ImportAccessRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ImportAccessRequest & ringkv.v1.ImportAccessRequest.$Shape;
        }

        namespace ImportAccessRequest {

            /** Properties of an ImportAccessRequest. */
            interface $Properties {

                /** ImportAccessRequest accessJson */
                accessJson?: (string|null);

            }

            /** Shape of an ImportAccessRequest. */
            type $Shape = ringkv.v1.ImportAccessRequest.$Properties;
        }

        /**
         * Properties of an ImportAccessResponse.
         * @deprecated Use ringkv.v1.ImportAccessResponse.$Properties instead.
         */
        interface IImportAccessResponse extends ringkv.v1.ImportAccessResponse.$Properties {
        }

        /** Represents an ImportAccessResponse. */
        class ImportAccessResponse {

            /**
             * Constructs a new ImportAccessResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ImportAccessResponse.$Properties);

            /**
             * Encodes the specified ImportAccessResponse message. Does not implicitly {@link ringkv.v1.ImportAccessResponse.verify|verify} messages.
             * @param message ImportAccessResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ImportAccessResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ImportAccessResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ImportAccessResponse & ringkv.v1.ImportAccessResponse.$Shape} ImportAccessResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ImportAccessResponse & ringkv.v1.ImportAccessResponse.$Shape;
        }

        namespace ImportAccessResponse {

            /** Properties of an ImportAccessResponse. */
            interface $Properties {

            }

            /** Shape of an ImportAccessResponse. */
            type $Shape = ringkv.v1.ImportAccessResponse.$Properties;
        }

        /**
         * Properties of a Scalar.
         * @deprecated Use ringkv.v1.Scalar.$Properties instead.
         */
        interface IScalar extends ringkv.v1.Scalar.$Properties {
        }

        /** Represents a Scalar. */
        class Scalar {

            /**
             * Constructs a new Scalar.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.Scalar.$Properties);

            /** Scalar int. */
            int?: (bigint|null);

            /** Scalar string. */
            string?: (string|null);

            /** Scalar bytes. */
            bytes?: (Uint8Array|null);

            /** Scalar kind. */
            kind?: ("int"|"string"|"bytes");

            /**
             * Encodes the specified Scalar message. Does not implicitly {@link ringkv.v1.Scalar.verify|verify} messages.
             * @param message Scalar message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.Scalar.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Scalar message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.Scalar & ringkv.v1.Scalar.$Shape} Scalar
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.Scalar & ringkv.v1.Scalar.$Shape;
        }

        namespace Scalar {

            /** Properties of a Scalar. */
            interface $Properties {

                /** Scalar int */
                int?: (bigint|null);

                /** Scalar string */
                string?: (string|null);

                /** Scalar bytes */
                bytes?: (Uint8Array|null);

                /** Scalar kind */
                kind?: ("int"|"string"|"bytes");

            }

            /** Narrowed shape of a Scalar. */
            type $Shape = {
              int?: (bigint|null);
              string?: string|null;
              bytes?: Uint8Array|null;
            } & (
              ({ kind?: undefined; int?: null; string?: null; bytes?: null }|{ kind?: "int"; int: bigint; string?: null; bytes?: null }|{ kind?: "string"; int?: null; string: string; bytes?: null }|{ kind?: "bytes"; int?: null; string?: null; bytes: Uint8Array })
            );
        }

        /**
         * Properties of a List.
         * @deprecated Use ringkv.v1.List.$Properties instead.
         */
        interface IList extends ringkv.v1.List.$Properties {
        }

        /** Represents a List. */
        class List {

            /**
             * Constructs a new List.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.List.$Properties);

            /** List elements. */
            elements: ringkv.v1.Scalar.$Properties[];

            /**
             * Encodes the specified List message. Does not implicitly {@link ringkv.v1.List.verify|verify} messages.
             * @param message List message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.List.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a List message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.List & ringkv.v1.List.$Shape} List
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.List & ringkv.v1.List.$Shape;
        }

        namespace List {

            /** Properties of a List. */
            interface $Properties {

                /** List elements */
                elements?: (ringkv.v1.Scalar.$Properties[]|null);

            }

            /** Shape of a List. */
            type $Shape = {
              elements?: ringkv.v1.Scalar.$Shape[]|null;
            };
        }

        /**
         * Properties of a Value.
         * @deprecated Use ringkv.v1.Value.$Properties instead.
         */
        interface IValue extends ringkv.v1.Value.$Properties {
        }

        /** Represents a Value. */
        class Value {

            /**
             * Constructs a new Value.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.Value.$Properties);

            /** Value int. */
            int?: (bigint|null);

            /** Value string. */
            string?: (string|null);

            /** Value bytes. */
            bytes?: (Uint8Array|null);

            /** Value list. */
            list?: (ringkv.v1.List.$Properties|null);

            /** Value kind. */
            kind?: ("int"|"string"|"bytes"|"list");

            /**
             * Encodes the specified Value message. Does not implicitly {@link ringkv.v1.Value.verify|verify} messages.
             * @param message Value message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.Value.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Value message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.Value & ringkv.v1.Value.$Shape} Value
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.Value & ringkv.v1.Value.$Shape;
        }

        namespace Value {

            /** Properties of a Value. */
            interface $Properties {

                /** Value int */
                int?: (bigint|null);

                /** Value string */
                string?: (string|null);

                /** Value bytes */
                bytes?: (Uint8Array|null);

                /** Value list */
                list?: (ringkv.v1.List.$Properties|null);

                /** Value kind */
                kind?: ("int"|"string"|"bytes"|"list");

            }

            /** Narrowed shape of a Value. */
            type $Shape = {
              int?: (bigint|null);
              string?: string|null;
              bytes?: Uint8Array|null;
              list?: ringkv.v1.List.$Shape|null;
            } & (
              ({ kind?: undefined; int?: null; string?: null; bytes?: null; list?: null }|{ kind?: "int"; int: bigint; string?: null; bytes?: null; list?: null }|{ kind?: "string"; int?: null; string: string; bytes?: null; list?: null }|{ kind?: "bytes"; int?: null; string?: null; bytes: Uint8Array; list?: null }|{ kind?: "list"; int?: null; string?: null; bytes?: null; list: ringkv.v1.List.$Shape })
            );
        }

        /**
         * Properties of an OperationId.
         * @deprecated Use ringkv.v1.OperationId.$Properties instead.
         */
        interface IOperationId extends ringkv.v1.OperationId.$Properties {
        }

        /** Represents an OperationId. */
        class OperationId {

            /**
             * Constructs a new OperationId.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.OperationId.$Properties);

            /** OperationId client. */
            client: Uint8Array;

            /** OperationId sequence. */
            sequence: number;

            /** OperationId expiry. */
            expiry: number;

            /**
             * Encodes the specified OperationId message. Does not implicitly {@link ringkv.v1.OperationId.verify|verify} messages.
             * @param message OperationId message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.OperationId.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an OperationId message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.OperationId & ringkv.v1.OperationId.$Shape} OperationId
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.OperationId & ringkv.v1.OperationId.$Shape;
        }

        namespace OperationId {

            /** Properties of an OperationId. */
            interface $Properties {

                /** OperationId client */
                client?: (Uint8Array|null);

                /** OperationId sequence */
                sequence?: (number|null);

                /** OperationId expiry */
                expiry?: (number|null);

            }

            /** Shape of an OperationId. */
            type $Shape = ringkv.v1.OperationId.$Properties;
        }

        /**
         * Properties of a WriteHeader.
         * @deprecated Use ringkv.v1.WriteHeader.$Properties instead.
         */
        interface IWriteHeader extends ringkv.v1.WriteHeader.$Properties {
        }

        /** Represents a WriteHeader. */
        class WriteHeader {

            /**
             * Constructs a new WriteHeader.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.WriteHeader.$Properties);

            /** WriteHeader id. */
            id?: (ringkv.v1.OperationId.$Properties|null);

            /** WriteHeader lowWater. */
            lowWater: number;

            /** WriteHeader resent. */
            resent: boolean;

            /** WriteHeader keyspaceId. */
            keyspaceId: number;

            /**
             * Encodes the specified WriteHeader message. Does not implicitly {@link ringkv.v1.WriteHeader.verify|verify} messages.
             * @param message WriteHeader message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.WriteHeader.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a WriteHeader message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.WriteHeader & ringkv.v1.WriteHeader.$Shape} WriteHeader
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.WriteHeader & ringkv.v1.WriteHeader.$Shape;
        }

        namespace WriteHeader {

            /** Properties of a WriteHeader. */
            interface $Properties {

                /** WriteHeader id */
                id?: (ringkv.v1.OperationId.$Properties|null);

                /** WriteHeader lowWater */
                lowWater?: (number|null);

                /** WriteHeader resent */
                resent?: (boolean|null);

                /** WriteHeader keyspaceId */
                keyspaceId?: (number|null);

            }

            /** Shape of a WriteHeader. */
            type $Shape = ringkv.v1.WriteHeader.$Properties;
        }

        /** ConflictPolicy enum. */
        enum ConflictPolicy {

            /** CONFLICT_POLICY_UNSPECIFIED value */
            CONFLICT_POLICY_UNSPECIFIED = 0,

            /** CONFLICT_POLICY_AUTO value */
            CONFLICT_POLICY_AUTO = 1,

            /** CONFLICT_POLICY_LWW value */
            CONFLICT_POLICY_LWW = 2,

            /** CONFLICT_POLICY_ABORT value */
            CONFLICT_POLICY_ABORT = 3,

            /** CONFLICT_POLICY_TEXT value */
            CONFLICT_POLICY_TEXT = 4
        }

        /** Consistency enum. */
        enum Consistency {

            /** CONSISTENCY_STRICT value */
            CONSISTENCY_STRICT = 0,

            /** CONSISTENCY_SNAPSHOT value */
            CONSISTENCY_SNAPSHOT = 1,

            /** CONSISTENCY_STALE value */
            CONSISTENCY_STALE = 2
        }

        /**
         * Properties of a GetRequest.
         * @deprecated Use ringkv.v1.GetRequest.$Properties instead.
         */
        interface IGetRequest extends ringkv.v1.GetRequest.$Properties {
        }

        /** Represents a GetRequest. */
        class GetRequest {

            /**
             * Constructs a new GetRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.GetRequest.$Properties);

            /** GetRequest keyspace. */
            keyspace: string;

            /** GetRequest key. */
            key: Uint8Array;

            /** GetRequest at. */
            at: number;

            /** GetRequest consistency. */
            consistency: ringkv.v1.Consistency;

            /** GetRequest maxStalenessMs. */
            maxStalenessMs: number;

            /** GetRequest floor. */
            floor: number;

            /**
             * Encodes the specified GetRequest message. Does not implicitly {@link ringkv.v1.GetRequest.verify|verify} messages.
             * @param message GetRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.GetRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GetRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.GetRequest & ringkv.v1.GetRequest.$Shape} GetRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.GetRequest & ringkv.v1.GetRequest.$Shape;
        }

        namespace GetRequest {

            /** Properties of a GetRequest. */
            interface $Properties {

                /** GetRequest keyspace */
                keyspace?: (string|null);

                /** GetRequest key */
                key?: (Uint8Array|null);

                /** GetRequest at */
                at?: (number|null);

                /** GetRequest consistency */
                consistency?: (ringkv.v1.Consistency|null);

                /** GetRequest maxStalenessMs */
                maxStalenessMs?: (number|null);

                /** GetRequest floor */
                floor?: (number|null);

            }

            /** Shape of a GetRequest. */
            type $Shape = ringkv.v1.GetRequest.$Properties;
        }

        /**
         * Properties of a Row.
         * @deprecated Use ringkv.v1.Row.$Properties instead.
         */
        interface IRow extends ringkv.v1.Row.$Properties {
        }

        /** Represents a Row. */
        class Row {

            /**
             * Constructs a new Row.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.Row.$Properties);

            /** Row key. */
            key: Uint8Array;

            /** Row timestamp. */
            timestamp: number;

            /** Row value. */
            value?: (ringkv.v1.Value.$Properties|null);

            /** Row expiry. */
            expiry: number;

            /** Row author. */
            author: string;

            /** Row context. */
            context: Uint8Array;

            /**
             * Encodes the specified Row message. Does not implicitly {@link ringkv.v1.Row.verify|verify} messages.
             * @param message Row message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.Row.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Row message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.Row & ringkv.v1.Row.$Shape} Row
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.Row & ringkv.v1.Row.$Shape;
        }

        namespace Row {

            /** Properties of a Row. */
            interface $Properties {

                /** Row key */
                key?: (Uint8Array|null);

                /** Row timestamp */
                timestamp?: (number|null);

                /** Row value */
                value?: (ringkv.v1.Value.$Properties|null);

                /** Row expiry */
                expiry?: (number|null);

                /** Row author */
                author?: (string|null);

                /** Row context */
                context?: (Uint8Array|null);

            }

            /** Shape of a Row. */
            type $Shape = {
              key?: Uint8Array|null;
              timestamp?: number|null;
              value?: ringkv.v1.Value.$Shape|null;
              expiry?: number|null;
              author?: string|null;
              context?: Uint8Array|null;
            };
        }

        /**
         * Properties of a GetResponse.
         * @deprecated Use ringkv.v1.GetResponse.$Properties instead.
         */
        interface IGetResponse extends ringkv.v1.GetResponse.$Properties {
        }

        /** Represents a GetResponse. */
        class GetResponse {

            /**
             * Constructs a new GetResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.GetResponse.$Properties);

            /** GetResponse row. */
            row?: (ringkv.v1.Row.$Properties|null);

            /** GetResponse readAt. */
            readAt: number;

            /** GetResponse keyspaceId. */
            keyspaceId: number;

            /**
             * Encodes the specified GetResponse message. Does not implicitly {@link ringkv.v1.GetResponse.verify|verify} messages.
             * @param message GetResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.GetResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GetResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.GetResponse & ringkv.v1.GetResponse.$Shape} GetResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.GetResponse & ringkv.v1.GetResponse.$Shape;
        }

        namespace GetResponse {

            /** Properties of a GetResponse. */
            interface $Properties {

                /** GetResponse row */
                row?: (ringkv.v1.Row.$Properties|null);

                /** GetResponse readAt */
                readAt?: (number|null);

                /** GetResponse keyspaceId */
                keyspaceId?: (number|null);

            }

            /** Shape of a GetResponse. */
            type $Shape = {
              row?: ringkv.v1.Row.$Shape|null;
              readAt?: number|null;
              keyspaceId?: number|null;
            };
        }

        /**
         * Properties of a ListRangeRequest.
         * @deprecated Use ringkv.v1.ListRangeRequest.$Properties instead.
         */
        interface IListRangeRequest extends ringkv.v1.ListRangeRequest.$Properties {
        }

        /** Represents a ListRangeRequest. */
        class ListRangeRequest {

            /**
             * Constructs a new ListRangeRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListRangeRequest.$Properties);

            /** ListRangeRequest keyspace. */
            keyspace: string;

            /** ListRangeRequest key. */
            key: Uint8Array;

            /** ListRangeRequest at. */
            at: number;

            /** ListRangeRequest consistency. */
            consistency: ringkv.v1.Consistency;

            /** ListRangeRequest maxStalenessMs. */
            maxStalenessMs: number;

            /** ListRangeRequest floor. */
            floor: number;

            /** ListRangeRequest start. */
            start: number;

            /** ListRangeRequest end. */
            end?: (number|null);

            /** ListRangeRequest bound. */
            bound?: "end";

            /**
             * Encodes the specified ListRangeRequest message. Does not implicitly {@link ringkv.v1.ListRangeRequest.verify|verify} messages.
             * @param message ListRangeRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListRangeRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListRangeRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListRangeRequest & ringkv.v1.ListRangeRequest.$Shape} ListRangeRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListRangeRequest & ringkv.v1.ListRangeRequest.$Shape;
        }

        namespace ListRangeRequest {

            /** Properties of a ListRangeRequest. */
            interface $Properties {

                /** ListRangeRequest keyspace */
                keyspace?: (string|null);

                /** ListRangeRequest key */
                key?: (Uint8Array|null);

                /** ListRangeRequest at */
                at?: (number|null);

                /** ListRangeRequest consistency */
                consistency?: (ringkv.v1.Consistency|null);

                /** ListRangeRequest maxStalenessMs */
                maxStalenessMs?: (number|null);

                /** ListRangeRequest floor */
                floor?: (number|null);

                /** ListRangeRequest start */
                start?: (number|null);

                /** ListRangeRequest end */
                end?: (number|null);

                /** ListRangeRequest bound */
                bound?: "end";

            }

            /** Narrowed shape of a ListRangeRequest. */
            type $Shape = {
              keyspace?: string|null;
              key?: Uint8Array|null;
              at?: number|null;
              consistency?: ringkv.v1.Consistency|null;
              maxStalenessMs?: number|null;
              floor?: number|null;
              start?: number|null;
              end?: number|null;
            } & (
              ({ bound?: undefined; end?: null }|{ bound?: "end"; end: number })
            );
        }

        /**
         * Properties of a ListRangeResponse.
         * @deprecated Use ringkv.v1.ListRangeResponse.$Properties instead.
         */
        interface IListRangeResponse extends ringkv.v1.ListRangeResponse.$Properties {
        }

        /** Represents a ListRangeResponse. */
        class ListRangeResponse {

            /**
             * Constructs a new ListRangeResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListRangeResponse.$Properties);

            /** ListRangeResponse length. */
            length: number;

            /** ListRangeResponse elements. */
            elements: ringkv.v1.Scalar.$Properties[];

            /** ListRangeResponse timestamp. */
            timestamp: number;

            /** ListRangeResponse readAt. */
            readAt: number;

            /** ListRangeResponse keyspaceId. */
            keyspaceId: number;

            /**
             * Encodes the specified ListRangeResponse message. Does not implicitly {@link ringkv.v1.ListRangeResponse.verify|verify} messages.
             * @param message ListRangeResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListRangeResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListRangeResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListRangeResponse & ringkv.v1.ListRangeResponse.$Shape} ListRangeResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListRangeResponse & ringkv.v1.ListRangeResponse.$Shape;
        }

        namespace ListRangeResponse {

            /** Properties of a ListRangeResponse. */
            interface $Properties {

                /** ListRangeResponse length */
                length?: (number|null);

                /** ListRangeResponse elements */
                elements?: (ringkv.v1.Scalar.$Properties[]|null);

                /** ListRangeResponse timestamp */
                timestamp?: (number|null);

                /** ListRangeResponse readAt */
                readAt?: (number|null);

                /** ListRangeResponse keyspaceId */
                keyspaceId?: (number|null);

            }

            /** Shape of a ListRangeResponse. */
            type $Shape = {
              length?: number|null;
              elements?: ringkv.v1.Scalar.$Shape[]|null;
              timestamp?: number|null;
              readAt?: number|null;
              keyspaceId?: number|null;
            };
        }

        /**
         * Properties of a ListWaitRequest.
         * @deprecated Use ringkv.v1.ListWaitRequest.$Properties instead.
         */
        interface IListWaitRequest extends ringkv.v1.ListWaitRequest.$Properties {
        }

        /** Represents a ListWaitRequest. */
        class ListWaitRequest {

            /**
             * Constructs a new ListWaitRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListWaitRequest.$Properties);

            /** ListWaitRequest keyspace. */
            keyspace: string;

            /** ListWaitRequest key. */
            key: Uint8Array;

            /** ListWaitRequest waitMs. */
            waitMs: number;

            /**
             * Encodes the specified ListWaitRequest message. Does not implicitly {@link ringkv.v1.ListWaitRequest.verify|verify} messages.
             * @param message ListWaitRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListWaitRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListWaitRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListWaitRequest & ringkv.v1.ListWaitRequest.$Shape} ListWaitRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListWaitRequest & ringkv.v1.ListWaitRequest.$Shape;
        }

        namespace ListWaitRequest {

            /** Properties of a ListWaitRequest. */
            interface $Properties {

                /** ListWaitRequest keyspace */
                keyspace?: (string|null);

                /** ListWaitRequest key */
                key?: (Uint8Array|null);

                /** ListWaitRequest waitMs */
                waitMs?: (number|null);

            }

            /** Shape of a ListWaitRequest. */
            type $Shape = ringkv.v1.ListWaitRequest.$Properties;
        }

        /**
         * Properties of a ListWaitResponse.
         * @deprecated Use ringkv.v1.ListWaitResponse.$Properties instead.
         */
        interface IListWaitResponse extends ringkv.v1.ListWaitResponse.$Properties {
        }

        /** Represents a ListWaitResponse. */
        class ListWaitResponse {

            /**
             * Constructs a new ListWaitResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListWaitResponse.$Properties);

            /** ListWaitResponse ready. */
            ready: boolean;

            /**
             * Encodes the specified ListWaitResponse message. Does not implicitly {@link ringkv.v1.ListWaitResponse.verify|verify} messages.
             * @param message ListWaitResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListWaitResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListWaitResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListWaitResponse & ringkv.v1.ListWaitResponse.$Shape} ListWaitResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListWaitResponse & ringkv.v1.ListWaitResponse.$Shape;
        }

        namespace ListWaitResponse {

            /** Properties of a ListWaitResponse. */
            interface $Properties {

                /** ListWaitResponse ready */
                ready?: (boolean|null);

            }

            /** Shape of a ListWaitResponse. */
            type $Shape = ringkv.v1.ListWaitResponse.$Properties;
        }

        /**
         * Properties of a BatchGetRequest.
         * @deprecated Use ringkv.v1.BatchGetRequest.$Properties instead.
         */
        interface IBatchGetRequest extends ringkv.v1.BatchGetRequest.$Properties {
        }

        /** Represents a BatchGetRequest. */
        class BatchGetRequest {

            /**
             * Constructs a new BatchGetRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.BatchGetRequest.$Properties);

            /** BatchGetRequest keyspace. */
            keyspace: string;

            /** BatchGetRequest keys. */
            keys: Uint8Array[];

            /** BatchGetRequest at. */
            at: number;

            /** BatchGetRequest consistency. */
            consistency: ringkv.v1.Consistency;

            /** BatchGetRequest maxStalenessMs. */
            maxStalenessMs: number;

            /** BatchGetRequest floor. */
            floor: number;

            /**
             * Encodes the specified BatchGetRequest message. Does not implicitly {@link ringkv.v1.BatchGetRequest.verify|verify} messages.
             * @param message BatchGetRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.BatchGetRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BatchGetRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.BatchGetRequest & ringkv.v1.BatchGetRequest.$Shape} BatchGetRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.BatchGetRequest & ringkv.v1.BatchGetRequest.$Shape;
        }

        namespace BatchGetRequest {

            /** Properties of a BatchGetRequest. */
            interface $Properties {

                /** BatchGetRequest keyspace */
                keyspace?: (string|null);

                /** BatchGetRequest keys */
                keys?: (Uint8Array[]|null);

                /** BatchGetRequest at */
                at?: (number|null);

                /** BatchGetRequest consistency */
                consistency?: (ringkv.v1.Consistency|null);

                /** BatchGetRequest maxStalenessMs */
                maxStalenessMs?: (number|null);

                /** BatchGetRequest floor */
                floor?: (number|null);

            }

            /** Shape of a BatchGetRequest. */
            type $Shape = ringkv.v1.BatchGetRequest.$Properties;
        }

        /**
         * Properties of a BatchGetResponse.
         * @deprecated Use ringkv.v1.BatchGetResponse.$Properties instead.
         */
        interface IBatchGetResponse extends ringkv.v1.BatchGetResponse.$Properties {
        }

        /** Represents a BatchGetResponse. */
        class BatchGetResponse {

            /**
             * Constructs a new BatchGetResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.BatchGetResponse.$Properties);

            /** BatchGetResponse rows. */
            rows: ringkv.v1.Row.$Properties[];

            /** BatchGetResponse readAt. */
            readAt: number;

            /**
             * Encodes the specified BatchGetResponse message. Does not implicitly {@link ringkv.v1.BatchGetResponse.verify|verify} messages.
             * @param message BatchGetResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.BatchGetResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BatchGetResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.BatchGetResponse & ringkv.v1.BatchGetResponse.$Shape} BatchGetResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.BatchGetResponse & ringkv.v1.BatchGetResponse.$Shape;
        }

        namespace BatchGetResponse {

            /** Properties of a BatchGetResponse. */
            interface $Properties {

                /** BatchGetResponse rows */
                rows?: (ringkv.v1.Row.$Properties[]|null);

                /** BatchGetResponse readAt */
                readAt?: (number|null);

            }

            /** Shape of a BatchGetResponse. */
            type $Shape = {
              rows?: ringkv.v1.Row.$Shape[]|null;
              readAt?: number|null;
            };
        }

        /**
         * Properties of a ScanRequest.
         * @deprecated Use ringkv.v1.ScanRequest.$Properties instead.
         */
        interface IScanRequest extends ringkv.v1.ScanRequest.$Properties {
        }

        /** Represents a ScanRequest. */
        class ScanRequest {

            /**
             * Constructs a new ScanRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ScanRequest.$Properties);

            /** ScanRequest keyspace. */
            keyspace: string;

            /** ScanRequest prefix. */
            prefix: Uint8Array;

            /** ScanRequest start. */
            start: Uint8Array;

            /** ScanRequest end. */
            end: Uint8Array;

            /** ScanRequest limit. */
            limit: number;

            /** ScanRequest at. */
            at: number;

            /** ScanRequest cursor. */
            cursor: Uint8Array;

            /** ScanRequest keysOnly. */
            keysOnly: boolean;

            /** ScanRequest partitionOf. */
            partitionOf: Uint8Array;

            /** ScanRequest consistency. */
            consistency: ringkv.v1.Consistency;

            /** ScanRequest maxStalenessMs. */
            maxStalenessMs: number;

            /** ScanRequest floor. */
            floor: number;

            /** ScanRequest reverse. */
            reverse: boolean;

            /**
             * Encodes the specified ScanRequest message. Does not implicitly {@link ringkv.v1.ScanRequest.verify|verify} messages.
             * @param message ScanRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ScanRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ScanRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ScanRequest & ringkv.v1.ScanRequest.$Shape} ScanRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ScanRequest & ringkv.v1.ScanRequest.$Shape;
        }

        namespace ScanRequest {

            /** Properties of a ScanRequest. */
            interface $Properties {

                /** ScanRequest keyspace */
                keyspace?: (string|null);

                /** ScanRequest prefix */
                prefix?: (Uint8Array|null);

                /** ScanRequest start */
                start?: (Uint8Array|null);

                /** ScanRequest end */
                end?: (Uint8Array|null);

                /** ScanRequest limit */
                limit?: (number|null);

                /** ScanRequest at */
                at?: (number|null);

                /** ScanRequest cursor */
                cursor?: (Uint8Array|null);

                /** ScanRequest keysOnly */
                keysOnly?: (boolean|null);

                /** ScanRequest partitionOf */
                partitionOf?: (Uint8Array|null);

                /** ScanRequest consistency */
                consistency?: (ringkv.v1.Consistency|null);

                /** ScanRequest maxStalenessMs */
                maxStalenessMs?: (number|null);

                /** ScanRequest floor */
                floor?: (number|null);

                /** ScanRequest reverse */
                reverse?: (boolean|null);

            }

            /** Shape of a ScanRequest. */
            type $Shape = ringkv.v1.ScanRequest.$Properties;
        }

        /**
         * Properties of a ScanResponse.
         * @deprecated Use ringkv.v1.ScanResponse.$Properties instead.
         */
        interface IScanResponse extends ringkv.v1.ScanResponse.$Properties {
        }

        /** Represents a ScanResponse. */
        class ScanResponse {

            /**
             * Constructs a new ScanResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ScanResponse.$Properties);

            /** ScanResponse rows. */
            rows: ringkv.v1.Row.$Properties[];

            /** ScanResponse cursor. */
            cursor: Uint8Array;

            /** ScanResponse readAt. */
            readAt: number;

            /** ScanResponse keyspaceId. */
            keyspaceId: number;

            /** ScanResponse partition. */
            partition?: (ringkv.v1.PartitionRule.$Properties|null);

            /** ScanResponse parts. */
            parts: ringkv.v1.ScanPart.$Properties[];

            /** ScanResponse reverse. */
            reverse: boolean;

            /**
             * Encodes the specified ScanResponse message. Does not implicitly {@link ringkv.v1.ScanResponse.verify|verify} messages.
             * @param message ScanResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ScanResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ScanResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ScanResponse & ringkv.v1.ScanResponse.$Shape} ScanResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ScanResponse & ringkv.v1.ScanResponse.$Shape;
        }

        namespace ScanResponse {

            /** Properties of a ScanResponse. */
            interface $Properties {

                /** ScanResponse rows */
                rows?: (ringkv.v1.Row.$Properties[]|null);

                /** ScanResponse cursor */
                cursor?: (Uint8Array|null);

                /** ScanResponse readAt */
                readAt?: (number|null);

                /** ScanResponse keyspaceId */
                keyspaceId?: (number|null);

                /** ScanResponse partition */
                partition?: (ringkv.v1.PartitionRule.$Properties|null);

                /** ScanResponse parts */
                parts?: (ringkv.v1.ScanPart.$Properties[]|null);

                /** ScanResponse reverse */
                reverse?: (boolean|null);

            }

            /** Shape of a ScanResponse. */
            type $Shape = {
              rows?: ringkv.v1.Row.$Shape[]|null;
              cursor?: Uint8Array|null;
              readAt?: number|null;
              keyspaceId?: number|null;
              partition?: ringkv.v1.PartitionRule.$Shape|null;
              parts?: ringkv.v1.ScanPart.$Shape[]|null;
              reverse?: boolean|null;
            };
        }

        /**
         * Properties of a ScanPart.
         * @deprecated Use ringkv.v1.ScanPart.$Properties instead.
         */
        interface IScanPart extends ringkv.v1.ScanPart.$Properties {
        }

        /** Represents a ScanPart. */
        class ScanPart {

            /**
             * Constructs a new ScanPart.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ScanPart.$Properties);

            /** ScanPart cursor. */
            cursor: Uint8Array;

            /** ScanPart token. */
            token: number;

            /**
             * Encodes the specified ScanPart message. Does not implicitly {@link ringkv.v1.ScanPart.verify|verify} messages.
             * @param message ScanPart message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ScanPart.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ScanPart message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ScanPart & ringkv.v1.ScanPart.$Shape} ScanPart
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ScanPart & ringkv.v1.ScanPart.$Shape;
        }

        namespace ScanPart {

            /** Properties of a ScanPart. */
            interface $Properties {

                /** ScanPart cursor */
                cursor?: (Uint8Array|null);

                /** ScanPart token */
                token?: (number|null);

            }

            /** Shape of a ScanPart. */
            type $Shape = ringkv.v1.ScanPart.$Properties;
        }

        /**
         * Properties of a WatchRequest.
         * @deprecated Use ringkv.v1.WatchRequest.$Properties instead.
         */
        interface IWatchRequest extends ringkv.v1.WatchRequest.$Properties {
        }

        /** Represents a WatchRequest. */
        class WatchRequest {

            /**
             * Constructs a new WatchRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.WatchRequest.$Properties);

            /** WatchRequest keyspace. */
            keyspace: string;

            /** WatchRequest key. */
            key: Uint8Array;

            /** WatchRequest prefix. */
            prefix: Uint8Array;

            /** WatchRequest start. */
            start: Uint8Array;

            /** WatchRequest end. */
            end: Uint8Array;

            /** WatchRequest token. */
            token: Uint8Array;

            /** WatchRequest from. */
            from: number;

            /** WatchRequest watch. */
            watch: number;

            /** WatchRequest partitionOf. */
            partitionOf: Uint8Array;

            /** WatchRequest progressIntervalMs. */
            progressIntervalMs: number;

            /**
             * Encodes the specified WatchRequest message. Does not implicitly {@link ringkv.v1.WatchRequest.verify|verify} messages.
             * @param message WatchRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.WatchRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a WatchRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.WatchRequest & ringkv.v1.WatchRequest.$Shape} WatchRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.WatchRequest & ringkv.v1.WatchRequest.$Shape;
        }

        namespace WatchRequest {

            /** Properties of a WatchRequest. */
            interface $Properties {

                /** WatchRequest keyspace */
                keyspace?: (string|null);

                /** WatchRequest key */
                key?: (Uint8Array|null);

                /** WatchRequest prefix */
                prefix?: (Uint8Array|null);

                /** WatchRequest start */
                start?: (Uint8Array|null);

                /** WatchRequest end */
                end?: (Uint8Array|null);

                /** WatchRequest token */
                token?: (Uint8Array|null);

                /** WatchRequest from */
                from?: (number|null);

                /** WatchRequest watch */
                watch?: (number|null);

                /** WatchRequest partitionOf */
                partitionOf?: (Uint8Array|null);

                /** WatchRequest progressIntervalMs */
                progressIntervalMs?: (number|null);

            }

            /** Shape of a WatchRequest. */
            type $Shape = ringkv.v1.WatchRequest.$Properties;
        }

        /**
         * Properties of an UncoveredRange.
         * @deprecated Use ringkv.v1.UncoveredRange.$Properties instead.
         */
        interface IUncoveredRange extends ringkv.v1.UncoveredRange.$Properties {
        }

        /** Represents an UncoveredRange. */
        class UncoveredRange {

            /**
             * Constructs a new UncoveredRange.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.UncoveredRange.$Properties);

            /** UncoveredRange shard. */
            shard: number;

            /** UncoveredRange start. */
            start: number;

            /** UncoveredRange end. */
            end: number;

            /** UncoveredRange resolved. */
            resolved: number;

            /**
             * Encodes the specified UncoveredRange message. Does not implicitly {@link ringkv.v1.UncoveredRange.verify|verify} messages.
             * @param message UncoveredRange message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.UncoveredRange.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an UncoveredRange message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.UncoveredRange & ringkv.v1.UncoveredRange.$Shape} UncoveredRange
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.UncoveredRange & ringkv.v1.UncoveredRange.$Shape;
        }

        namespace UncoveredRange {

            /** Properties of an UncoveredRange. */
            interface $Properties {

                /** UncoveredRange shard */
                shard?: (number|null);

                /** UncoveredRange start */
                start?: (number|null);

                /** UncoveredRange end */
                end?: (number|null);

                /** UncoveredRange resolved */
                resolved?: (number|null);

            }

            /** Shape of an UncoveredRange. */
            type $Shape = ringkv.v1.UncoveredRange.$Properties;
        }

        /**
         * Properties of a WatchResponse.
         * @deprecated Use ringkv.v1.WatchResponse.$Properties instead.
         */
        interface IWatchResponse extends ringkv.v1.WatchResponse.$Properties {
        }

        /** Represents a WatchResponse. */
        class WatchResponse {

            /**
             * Constructs a new WatchResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.WatchResponse.$Properties);

            /** WatchResponse events. */
            events: ringkv.v1.Row.$Properties[];

            /** WatchResponse token. */
            token: Uint8Array;

            /** WatchResponse resolved. */
            resolved: number;

            /** WatchResponse uncovered. */
            uncovered: ringkv.v1.UncoveredRange.$Properties[];

            /** WatchResponse uncoveredCount. */
            uncoveredCount: number;

            /** WatchResponse ofPartition. */
            ofPartition: boolean;

            /** WatchResponse progressIntervalMs. */
            progressIntervalMs: number;

            /**
             * Encodes the specified WatchResponse message. Does not implicitly {@link ringkv.v1.WatchResponse.verify|verify} messages.
             * @param message WatchResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.WatchResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a WatchResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.WatchResponse & ringkv.v1.WatchResponse.$Shape} WatchResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.WatchResponse & ringkv.v1.WatchResponse.$Shape;
        }

        namespace WatchResponse {

            /** Properties of a WatchResponse. */
            interface $Properties {

                /** WatchResponse events */
                events?: (ringkv.v1.Row.$Properties[]|null);

                /** WatchResponse token */
                token?: (Uint8Array|null);

                /** WatchResponse resolved */
                resolved?: (number|null);

                /** WatchResponse uncovered */
                uncovered?: (ringkv.v1.UncoveredRange.$Properties[]|null);

                /** WatchResponse uncoveredCount */
                uncoveredCount?: (number|null);

                /** WatchResponse ofPartition */
                ofPartition?: (boolean|null);

                /** WatchResponse progressIntervalMs */
                progressIntervalMs?: (number|null);

            }

            /** Shape of a WatchResponse. */
            type $Shape = {
              events?: ringkv.v1.Row.$Shape[]|null;
              token?: Uint8Array|null;
              resolved?: number|null;
              uncovered?: ringkv.v1.UncoveredRange.$Shape[]|null;
              uncoveredCount?: number|null;
              ofPartition?: boolean|null;
              progressIntervalMs?: number|null;
            };
        }

        /**
         * Properties of a PutRequest.
         * @deprecated Use ringkv.v1.PutRequest.$Properties instead.
         */
        interface IPutRequest extends ringkv.v1.PutRequest.$Properties {
        }

        /** Represents a PutRequest. */
        class PutRequest {

            /**
             * Constructs a new PutRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.PutRequest.$Properties);

            /** PutRequest header. */
            header?: (ringkv.v1.WriteHeader.$Properties|null);

            /** PutRequest keyspace. */
            keyspace: string;

            /** PutRequest key. */
            key: Uint8Array;

            /** PutRequest value. */
            value?: (ringkv.v1.Value.$Properties|null);

            /** PutRequest expiry. */
            expiry: number;

            /** PutRequest ttlMicros. */
            ttlMicros: number;

            /** PutRequest keepExpiry. */
            keepExpiry: boolean;

            /** PutRequest context. */
            context: Uint8Array;

            /** PutRequest ownDots. */
            ownDots: number[];

            /** PutRequest onConflict. */
            onConflict: ringkv.v1.ConflictPolicy;

            /** PutRequest ifAbsent. */
            ifAbsent: boolean;

            /** PutRequest actor. */
            actor: string;

            /**
             * Encodes the specified PutRequest message. Does not implicitly {@link ringkv.v1.PutRequest.verify|verify} messages.
             * @param message PutRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.PutRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PutRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.PutRequest & ringkv.v1.PutRequest.$Shape} PutRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.PutRequest & ringkv.v1.PutRequest.$Shape;
        }

        namespace PutRequest {

            /** Properties of a PutRequest. */
            interface $Properties {

                /** PutRequest header */
                header?: (ringkv.v1.WriteHeader.$Properties|null);

                /** PutRequest keyspace */
                keyspace?: (string|null);

                /** PutRequest key */
                key?: (Uint8Array|null);

                /** PutRequest value */
                value?: (ringkv.v1.Value.$Properties|null);

                /** PutRequest expiry */
                expiry?: (number|null);

                /** PutRequest ttlMicros */
                ttlMicros?: (number|null);

                /** PutRequest keepExpiry */
                keepExpiry?: (boolean|null);

                /** PutRequest context */
                context?: (Uint8Array|null);

                /** PutRequest ownDots */
                ownDots?: (number[]|null);

                /** PutRequest onConflict */
                onConflict?: (ringkv.v1.ConflictPolicy|null);

                /** PutRequest ifAbsent */
                ifAbsent?: (boolean|null);

                /** PutRequest actor */
                actor?: (string|null);

            }

            /** Shape of a PutRequest. */
            type $Shape = {
              header?: ringkv.v1.WriteHeader.$Shape|null;
              keyspace?: string|null;
              key?: Uint8Array|null;
              value?: ringkv.v1.Value.$Shape|null;
              expiry?: number|null;
              ttlMicros?: number|null;
              keepExpiry?: boolean|null;
              context?: Uint8Array|null;
              ownDots?: number[]|null;
              onConflict?: ringkv.v1.ConflictPolicy|null;
              ifAbsent?: boolean|null;
              actor?: string|null;
            };
        }

        /**
         * Properties of a DeleteRequest.
         * @deprecated Use ringkv.v1.DeleteRequest.$Properties instead.
         */
        interface IDeleteRequest extends ringkv.v1.DeleteRequest.$Properties {
        }

        /** Represents a DeleteRequest. */
        class DeleteRequest {

            /**
             * Constructs a new DeleteRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.DeleteRequest.$Properties);

            /** DeleteRequest header. */
            header?: (ringkv.v1.WriteHeader.$Properties|null);

            /** DeleteRequest keyspace. */
            keyspace: string;

            /** DeleteRequest key. */
            key: Uint8Array;

            /** DeleteRequest context. */
            context: Uint8Array;

            /** DeleteRequest ownDots. */
            ownDots: number[];

            /** DeleteRequest onConflict. */
            onConflict: ringkv.v1.ConflictPolicy;

            /** DeleteRequest actor. */
            actor: string;

            /**
             * Encodes the specified DeleteRequest message. Does not implicitly {@link ringkv.v1.DeleteRequest.verify|verify} messages.
             * @param message DeleteRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.DeleteRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DeleteRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.DeleteRequest & ringkv.v1.DeleteRequest.$Shape} DeleteRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.DeleteRequest & ringkv.v1.DeleteRequest.$Shape;
        }

        namespace DeleteRequest {

            /** Properties of a DeleteRequest. */
            interface $Properties {

                /** DeleteRequest header */
                header?: (ringkv.v1.WriteHeader.$Properties|null);

                /** DeleteRequest keyspace */
                keyspace?: (string|null);

                /** DeleteRequest key */
                key?: (Uint8Array|null);

                /** DeleteRequest context */
                context?: (Uint8Array|null);

                /** DeleteRequest ownDots */
                ownDots?: (number[]|null);

                /** DeleteRequest onConflict */
                onConflict?: (ringkv.v1.ConflictPolicy|null);

                /** DeleteRequest actor */
                actor?: (string|null);

            }

            /** Shape of a DeleteRequest. */
            type $Shape = ringkv.v1.DeleteRequest.$Properties;
        }

        /**
         * Properties of a DeleteRangeRequest.
         * @deprecated Use ringkv.v1.DeleteRangeRequest.$Properties instead.
         */
        interface IDeleteRangeRequest extends ringkv.v1.DeleteRangeRequest.$Properties {
        }

        /** Represents a DeleteRangeRequest. */
        class DeleteRangeRequest {

            /**
             * Constructs a new DeleteRangeRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.DeleteRangeRequest.$Properties);

            /** DeleteRangeRequest header. */
            header?: (ringkv.v1.WriteHeader.$Properties|null);

            /** DeleteRangeRequest keyspace. */
            keyspace: string;

            /** DeleteRangeRequest partitionOf. */
            partitionOf: Uint8Array;

            /** DeleteRangeRequest prefix. */
            prefix: Uint8Array;

            /** DeleteRangeRequest start. */
            start: Uint8Array;

            /** DeleteRangeRequest end. */
            end: Uint8Array;

            /** DeleteRangeRequest actor. */
            actor: string;

            /**
             * Encodes the specified DeleteRangeRequest message. Does not implicitly {@link ringkv.v1.DeleteRangeRequest.verify|verify} messages.
             * @param message DeleteRangeRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.DeleteRangeRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DeleteRangeRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.DeleteRangeRequest & ringkv.v1.DeleteRangeRequest.$Shape} DeleteRangeRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.DeleteRangeRequest & ringkv.v1.DeleteRangeRequest.$Shape;
        }

        namespace DeleteRangeRequest {

            /** Properties of a DeleteRangeRequest. */
            interface $Properties {

                /** DeleteRangeRequest header */
                header?: (ringkv.v1.WriteHeader.$Properties|null);

                /** DeleteRangeRequest keyspace */
                keyspace?: (string|null);

                /** DeleteRangeRequest partitionOf */
                partitionOf?: (Uint8Array|null);

                /** DeleteRangeRequest prefix */
                prefix?: (Uint8Array|null);

                /** DeleteRangeRequest start */
                start?: (Uint8Array|null);

                /** DeleteRangeRequest end */
                end?: (Uint8Array|null);

                /** DeleteRangeRequest actor */
                actor?: (string|null);

            }

            /** Shape of a DeleteRangeRequest. */
            type $Shape = ringkv.v1.DeleteRangeRequest.$Properties;
        }

        /**
         * Properties of a DeleteRangeResponse.
         * @deprecated Use ringkv.v1.DeleteRangeResponse.$Properties instead.
         */
        interface IDeleteRangeResponse extends ringkv.v1.DeleteRangeResponse.$Properties {
        }

        /** Represents a DeleteRangeResponse. */
        class DeleteRangeResponse {

            /**
             * Constructs a new DeleteRangeResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.DeleteRangeResponse.$Properties);

            /** DeleteRangeResponse timestamp. */
            timestamp: number;

            /** DeleteRangeResponse deleted. */
            deleted: number;

            /** DeleteRangeResponse counted. */
            counted: boolean;

            /** DeleteRangeResponse id. */
            id?: (ringkv.v1.OperationId.$Properties|null);

            /**
             * Encodes the specified DeleteRangeResponse message. Does not implicitly {@link ringkv.v1.DeleteRangeResponse.verify|verify} messages.
             * @param message DeleteRangeResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.DeleteRangeResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DeleteRangeResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.DeleteRangeResponse & ringkv.v1.DeleteRangeResponse.$Shape} DeleteRangeResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.DeleteRangeResponse & ringkv.v1.DeleteRangeResponse.$Shape;
        }

        namespace DeleteRangeResponse {

            /** Properties of a DeleteRangeResponse. */
            interface $Properties {

                /** DeleteRangeResponse timestamp */
                timestamp?: (number|null);

                /** DeleteRangeResponse deleted */
                deleted?: (number|null);

                /** DeleteRangeResponse counted */
                counted?: (boolean|null);

                /** DeleteRangeResponse id */
                id?: (ringkv.v1.OperationId.$Properties|null);

            }

            /** Shape of a DeleteRangeResponse. */
            type $Shape = ringkv.v1.DeleteRangeResponse.$Properties;
        }

        /**
         * Properties of an IncrementRequest.
         * @deprecated Use ringkv.v1.IncrementRequest.$Properties instead.
         */
        interface IIncrementRequest extends ringkv.v1.IncrementRequest.$Properties {
        }

        /** Represents an IncrementRequest. */
        class IncrementRequest {

            /**
             * Constructs a new IncrementRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.IncrementRequest.$Properties);

            /** IncrementRequest header. */
            header?: (ringkv.v1.WriteHeader.$Properties|null);

            /** IncrementRequest keyspace. */
            keyspace: string;

            /** IncrementRequest key. */
            key: Uint8Array;

            /** IncrementRequest by. */
            by: bigint;

            /** IncrementRequest actor. */
            actor: string;

            /**
             * Encodes the specified IncrementRequest message. Does not implicitly {@link ringkv.v1.IncrementRequest.verify|verify} messages.
             * @param message IncrementRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.IncrementRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an IncrementRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.IncrementRequest & ringkv.v1.IncrementRequest.$Shape} IncrementRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.IncrementRequest & ringkv.v1.IncrementRequest.$Shape;
        }

        namespace IncrementRequest {

            /** Properties of an IncrementRequest. */
            interface $Properties {

                /** IncrementRequest header */
                header?: (ringkv.v1.WriteHeader.$Properties|null);

                /** IncrementRequest keyspace */
                keyspace?: (string|null);

                /** IncrementRequest key */
                key?: (Uint8Array|null);

                /** IncrementRequest by */
                by?: (bigint|null);

                /** IncrementRequest actor */
                actor?: (string|null);

            }

            /** Shape of an IncrementRequest. */
            type $Shape = ringkv.v1.IncrementRequest.$Properties;
        }

        /**
         * Properties of a ListRequest.
         * @deprecated Use ringkv.v1.ListRequest.$Properties instead.
         */
        interface IListRequest extends ringkv.v1.ListRequest.$Properties {
        }

        /** Represents a ListRequest. */
        class ListRequest {

            /**
             * Constructs a new ListRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListRequest.$Properties);

            /** ListRequest header. */
            header?: (ringkv.v1.WriteHeader.$Properties|null);

            /** ListRequest keyspace. */
            keyspace: string;

            /** ListRequest key. */
            key: Uint8Array;

            /** ListRequest elements. */
            elements: ringkv.v1.Scalar.$Properties[];

            /** ListRequest actor. */
            actor: string;

            /** ListRequest omitValue. */
            omitValue: boolean;

            /**
             * Encodes the specified ListRequest message. Does not implicitly {@link ringkv.v1.ListRequest.verify|verify} messages.
             * @param message ListRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListRequest & ringkv.v1.ListRequest.$Shape} ListRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListRequest & ringkv.v1.ListRequest.$Shape;
        }

        namespace ListRequest {

            /** Properties of a ListRequest. */
            interface $Properties {

                /** ListRequest header */
                header?: (ringkv.v1.WriteHeader.$Properties|null);

                /** ListRequest keyspace */
                keyspace?: (string|null);

                /** ListRequest key */
                key?: (Uint8Array|null);

                /** ListRequest elements */
                elements?: (ringkv.v1.Scalar.$Properties[]|null);

                /** ListRequest actor */
                actor?: (string|null);

                /** ListRequest omitValue */
                omitValue?: (boolean|null);

            }

            /** Shape of a ListRequest. */
            type $Shape = {
              header?: ringkv.v1.WriteHeader.$Shape|null;
              keyspace?: string|null;
              key?: Uint8Array|null;
              elements?: ringkv.v1.Scalar.$Shape[]|null;
              actor?: string|null;
              omitValue?: boolean|null;
            };
        }

        /**
         * Properties of a ListPopRequest.
         * @deprecated Use ringkv.v1.ListPopRequest.$Properties instead.
         */
        interface IListPopRequest extends ringkv.v1.ListPopRequest.$Properties {
        }

        /** Represents a ListPopRequest. */
        class ListPopRequest {

            /**
             * Constructs a new ListPopRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListPopRequest.$Properties);

            /** ListPopRequest header. */
            header?: (ringkv.v1.WriteHeader.$Properties|null);

            /** ListPopRequest keyspace. */
            keyspace: string;

            /** ListPopRequest key. */
            key: Uint8Array;

            /** ListPopRequest back. */
            back: boolean;

            /** ListPopRequest count. */
            count: number;

            /** ListPopRequest actor. */
            actor: string;

            /**
             * Encodes the specified ListPopRequest message. Does not implicitly {@link ringkv.v1.ListPopRequest.verify|verify} messages.
             * @param message ListPopRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListPopRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListPopRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListPopRequest & ringkv.v1.ListPopRequest.$Shape} ListPopRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListPopRequest & ringkv.v1.ListPopRequest.$Shape;
        }

        namespace ListPopRequest {

            /** Properties of a ListPopRequest. */
            interface $Properties {

                /** ListPopRequest header */
                header?: (ringkv.v1.WriteHeader.$Properties|null);

                /** ListPopRequest keyspace */
                keyspace?: (string|null);

                /** ListPopRequest key */
                key?: (Uint8Array|null);

                /** ListPopRequest back */
                back?: (boolean|null);

                /** ListPopRequest count */
                count?: (number|null);

                /** ListPopRequest actor */
                actor?: (string|null);

            }

            /** Shape of a ListPopRequest. */
            type $Shape = ringkv.v1.ListPopRequest.$Properties;
        }

        /** WriteOutcome enum. */
        enum WriteOutcome {

            /** WRITE_OUTCOME_UNSPECIFIED value */
            WRITE_OUTCOME_UNSPECIFIED = 0,

            /** WRITE_OUTCOME_APPLIED value */
            WRITE_OUTCOME_APPLIED = 1,

            /** WRITE_OUTCOME_MERGED value */
            WRITE_OUTCOME_MERGED = 2,

            /** WRITE_OUTCOME_WON value */
            WRITE_OUTCOME_WON = 3,

            /** WRITE_OUTCOME_LOST value */
            WRITE_OUTCOME_LOST = 4
        }

        /**
         * Properties of a WriteResponse.
         * @deprecated Use ringkv.v1.WriteResponse.$Properties instead.
         */
        interface IWriteResponse extends ringkv.v1.WriteResponse.$Properties {
        }

        /** Represents a WriteResponse. */
        class WriteResponse {

            /**
             * Constructs a new WriteResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.WriteResponse.$Properties);

            /** WriteResponse outcome. */
            outcome: ringkv.v1.WriteOutcome;

            /** WriteResponse timestamp. */
            timestamp: number;

            /** WriteResponse value. */
            value?: (ringkv.v1.Value.$Properties|null);

            /** WriteResponse id. */
            id?: (ringkv.v1.OperationId.$Properties|null);

            /** WriteResponse valueTooLarge. */
            valueTooLarge: boolean;

            /**
             * Encodes the specified WriteResponse message. Does not implicitly {@link ringkv.v1.WriteResponse.verify|verify} messages.
             * @param message WriteResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.WriteResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a WriteResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.WriteResponse & ringkv.v1.WriteResponse.$Shape} WriteResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.WriteResponse & ringkv.v1.WriteResponse.$Shape;
        }

        namespace WriteResponse {

            /** Properties of a WriteResponse. */
            interface $Properties {

                /** WriteResponse outcome */
                outcome?: (ringkv.v1.WriteOutcome|null);

                /** WriteResponse timestamp */
                timestamp?: (number|null);

                /** WriteResponse value */
                value?: (ringkv.v1.Value.$Properties|null);

                /** WriteResponse id */
                id?: (ringkv.v1.OperationId.$Properties|null);

                /** WriteResponse valueTooLarge */
                valueTooLarge?: (boolean|null);

            }

            /** Shape of a WriteResponse. */
            type $Shape = {
              outcome?: ringkv.v1.WriteOutcome|null;
              timestamp?: number|null;
              value?: ringkv.v1.Value.$Shape|null;
              id?: ringkv.v1.OperationId.$Shape|null;
              valueTooLarge?: boolean|null;
            };
        }

        /**
         * Properties of a BatchPutRequest.
         * @deprecated Use ringkv.v1.BatchPutRequest.$Properties instead.
         */
        interface IBatchPutRequest extends ringkv.v1.BatchPutRequest.$Properties {
        }

        /** Represents a BatchPutRequest. */
        class BatchPutRequest {

            /**
             * Constructs a new BatchPutRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.BatchPutRequest.$Properties);

            /** BatchPutRequest puts. */
            puts: ringkv.v1.PutRequest.$Properties[];

            /**
             * Encodes the specified BatchPutRequest message. Does not implicitly {@link ringkv.v1.BatchPutRequest.verify|verify} messages.
             * @param message BatchPutRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.BatchPutRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BatchPutRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.BatchPutRequest & ringkv.v1.BatchPutRequest.$Shape} BatchPutRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.BatchPutRequest & ringkv.v1.BatchPutRequest.$Shape;
        }

        namespace BatchPutRequest {

            /** Properties of a BatchPutRequest. */
            interface $Properties {

                /** BatchPutRequest puts */
                puts?: (ringkv.v1.PutRequest.$Properties[]|null);

            }

            /** Shape of a BatchPutRequest. */
            type $Shape = {
              puts?: ringkv.v1.PutRequest.$Shape[]|null;
            };
        }

        /**
         * Properties of a BatchPutResponse.
         * @deprecated Use ringkv.v1.BatchPutResponse.$Properties instead.
         */
        interface IBatchPutResponse extends ringkv.v1.BatchPutResponse.$Properties {
        }

        /** Represents a BatchPutResponse. */
        class BatchPutResponse {

            /**
             * Constructs a new BatchPutResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.BatchPutResponse.$Properties);

            /** BatchPutResponse results. */
            results: ringkv.v1.BatchPutResult.$Properties[];

            /**
             * Encodes the specified BatchPutResponse message. Does not implicitly {@link ringkv.v1.BatchPutResponse.verify|verify} messages.
             * @param message BatchPutResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.BatchPutResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BatchPutResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.BatchPutResponse & ringkv.v1.BatchPutResponse.$Shape} BatchPutResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.BatchPutResponse & ringkv.v1.BatchPutResponse.$Shape;
        }

        namespace BatchPutResponse {

            /** Properties of a BatchPutResponse. */
            interface $Properties {

                /** BatchPutResponse results */
                results?: (ringkv.v1.BatchPutResult.$Properties[]|null);

            }

            /** Shape of a BatchPutResponse. */
            type $Shape = {
              results?: ringkv.v1.BatchPutResult.$Shape[]|null;
            };
        }

        /**
         * Properties of a BatchPutResult.
         * @deprecated Use ringkv.v1.BatchPutResult.$Properties instead.
         */
        interface IBatchPutResult extends ringkv.v1.BatchPutResult.$Properties {
        }

        /** Represents a BatchPutResult. */
        class BatchPutResult {

            /**
             * Constructs a new BatchPutResult.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.BatchPutResult.$Properties);

            /** BatchPutResult written. */
            written?: (ringkv.v1.WriteResponse.$Properties|null);

            /** BatchPutResult error. */
            error?: (ringkv.v1.Error.$Properties|null);

            /** BatchPutResult result. */
            result?: ("written"|"error");

            /**
             * Encodes the specified BatchPutResult message. Does not implicitly {@link ringkv.v1.BatchPutResult.verify|verify} messages.
             * @param message BatchPutResult message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.BatchPutResult.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BatchPutResult message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.BatchPutResult & ringkv.v1.BatchPutResult.$Shape} BatchPutResult
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.BatchPutResult & ringkv.v1.BatchPutResult.$Shape;
        }

        namespace BatchPutResult {

            /** Properties of a BatchPutResult. */
            interface $Properties {

                /** BatchPutResult written */
                written?: (ringkv.v1.WriteResponse.$Properties|null);

                /** BatchPutResult error */
                error?: (ringkv.v1.Error.$Properties|null);

                /** BatchPutResult result */
                result?: ("written"|"error");

            }

            /** Narrowed shape of a BatchPutResult. */
            type $Shape = {
              written?: ringkv.v1.WriteResponse.$Shape|null;
              error?: ringkv.v1.Error.$Shape|null;
            } & (
              ({ result?: undefined; written?: null; error?: null }|{ result?: "written"; written: ringkv.v1.WriteResponse.$Shape; error?: null }|{ result?: "error"; written?: null; error: ringkv.v1.Error.$Shape })
            );
        }

        /**
         * Properties of a Compare.
         * @deprecated Use ringkv.v1.Compare.$Properties instead.
         */
        interface ICompare extends ringkv.v1.Compare.$Properties {
        }

        /** Represents a Compare. */
        class Compare {

            /**
             * Constructs a new Compare.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.Compare.$Properties);

            /** Compare keyspace. */
            keyspace: string;

            /** Compare key. */
            key: Uint8Array;

            /** Compare relation. */
            relation: ringkv.v1.Compare.Relation;

            /** Compare exists. */
            exists?: (boolean|null);

            /** Compare value. */
            value?: (ringkv.v1.Value.$Properties|null);

            /** Compare timestamp. */
            timestamp?: (number|null);

            /** Compare target. */
            target?: ("exists"|"value"|"timestamp");

            /**
             * Encodes the specified Compare message. Does not implicitly {@link ringkv.v1.Compare.verify|verify} messages.
             * @param message Compare message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.Compare.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Compare message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.Compare & ringkv.v1.Compare.$Shape} Compare
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.Compare & ringkv.v1.Compare.$Shape;
        }

        namespace Compare {

            /** Properties of a Compare. */
            interface $Properties {

                /** Compare keyspace */
                keyspace?: (string|null);

                /** Compare key */
                key?: (Uint8Array|null);

                /** Compare relation */
                relation?: (ringkv.v1.Compare.Relation|null);

                /** Compare exists */
                exists?: (boolean|null);

                /** Compare value */
                value?: (ringkv.v1.Value.$Properties|null);

                /** Compare timestamp */
                timestamp?: (number|null);

                /** Compare target */
                target?: ("exists"|"value"|"timestamp");

            }

            /** Narrowed shape of a Compare. */
            type $Shape = {
              keyspace?: string|null;
              key?: Uint8Array|null;
              relation?: ringkv.v1.Compare.Relation|null;
              exists?: boolean|null;
              value?: ringkv.v1.Value.$Shape|null;
              timestamp?: number|null;
            } & (
              ({ target?: undefined; exists?: null; value?: null; timestamp?: null }|{ target?: "exists"; exists: boolean; value?: null; timestamp?: null }|{ target?: "value"; exists?: null; value: ringkv.v1.Value.$Shape; timestamp?: null }|{ target?: "timestamp"; exists?: null; value?: null; timestamp: number })
            );

            /** Relation enum. */
            enum Relation {

                /** RELATION_UNSPECIFIED value */
                RELATION_UNSPECIFIED = 0,

                /** RELATION_EQUAL value */
                RELATION_EQUAL = 1,

                /** RELATION_NOT_EQUAL value */
                RELATION_NOT_EQUAL = 2,

                /** RELATION_LESS value */
                RELATION_LESS = 3,

                /** RELATION_GREATER value */
                RELATION_GREATER = 4
            }
        }

        /**
         * Properties of an Operation.
         * @deprecated Use ringkv.v1.Operation.$Properties instead.
         */
        interface IOperation extends ringkv.v1.Operation.$Properties {
        }

        /** Represents an Operation. */
        class Operation {

            /**
             * Constructs a new Operation.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.Operation.$Properties);

            /** Operation put. */
            put?: (ringkv.v1.PutRequest.$Properties|null);

            /** Operation delete. */
            delete?: (ringkv.v1.DeleteRequest.$Properties|null);

            /** Operation increment. */
            increment?: (ringkv.v1.IncrementRequest.$Properties|null);

            /** Operation listAppend. */
            listAppend?: (ringkv.v1.ListRequest.$Properties|null);

            /** Operation listPrepend. */
            listPrepend?: (ringkv.v1.ListRequest.$Properties|null);

            /** Operation listRemove. */
            listRemove?: (ringkv.v1.ListRequest.$Properties|null);

            /** Operation get. */
            get?: (ringkv.v1.GetRequest.$Properties|null);

            /** Operation listPop. */
            listPop?: (ringkv.v1.ListPopRequest.$Properties|null);

            /** Operation listLength. */
            listLength?: (ringkv.v1.GetRequest.$Properties|null);

            /** Operation listRange. */
            listRange?: (ringkv.v1.ListRangeRequest.$Properties|null);

            /** Operation kind. */
            kind?: ("put"|"delete"|"increment"|"listAppend"|"listPrepend"|"listRemove"|"get"|"listPop"|"listLength"|"listRange");

            /**
             * Encodes the specified Operation message. Does not implicitly {@link ringkv.v1.Operation.verify|verify} messages.
             * @param message Operation message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.Operation.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an Operation message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.Operation & ringkv.v1.Operation.$Shape} Operation
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.Operation & ringkv.v1.Operation.$Shape;
        }

        namespace Operation {

            /** Properties of an Operation. */
            interface $Properties {

                /** Operation put */
                put?: (ringkv.v1.PutRequest.$Properties|null);

                /** Operation delete */
                "delete"?: (ringkv.v1.DeleteRequest.$Properties|null);

                /** Operation increment */
                increment?: (ringkv.v1.IncrementRequest.$Properties|null);

                /** Operation listAppend */
                listAppend?: (ringkv.v1.ListRequest.$Properties|null);

                /** Operation listPrepend */
                listPrepend?: (ringkv.v1.ListRequest.$Properties|null);

                /** Operation listRemove */
                listRemove?: (ringkv.v1.ListRequest.$Properties|null);

                /** Operation get */
                get?: (ringkv.v1.GetRequest.$Properties|null);

                /** Operation listPop */
                listPop?: (ringkv.v1.ListPopRequest.$Properties|null);

                /** Operation listLength */
                listLength?: (ringkv.v1.GetRequest.$Properties|null);

                /** Operation listRange */
                listRange?: (ringkv.v1.ListRangeRequest.$Properties|null);

                /** Operation kind */
                kind?: ("put"|"delete"|"increment"|"listAppend"|"listPrepend"|"listRemove"|"get"|"listPop"|"listLength"|"listRange");

            }

            /** Narrowed shape of an Operation. */
            type $Shape = {
              put?: ringkv.v1.PutRequest.$Shape|null;
              "delete"?: ringkv.v1.DeleteRequest.$Shape|null;
              increment?: ringkv.v1.IncrementRequest.$Shape|null;
              listAppend?: ringkv.v1.ListRequest.$Shape|null;
              listPrepend?: ringkv.v1.ListRequest.$Shape|null;
              listRemove?: ringkv.v1.ListRequest.$Shape|null;
              get?: ringkv.v1.GetRequest.$Shape|null;
              listPop?: ringkv.v1.ListPopRequest.$Shape|null;
              listLength?: ringkv.v1.GetRequest.$Shape|null;
              listRange?: ringkv.v1.ListRangeRequest.$Shape|null;
            } & (
              ({ kind?: undefined; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; get?: null; listPop?: null; listLength?: null; listRange?: null }|{ kind?: "put"; put: ringkv.v1.PutRequest.$Shape; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; get?: null; listPop?: null; listLength?: null; listRange?: null }|{ kind?: "delete"; put?: null; "delete": ringkv.v1.DeleteRequest.$Shape; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; get?: null; listPop?: null; listLength?: null; listRange?: null }|{ kind?: "increment"; put?: null; "delete"?: null; increment: ringkv.v1.IncrementRequest.$Shape; listAppend?: null; listPrepend?: null; listRemove?: null; get?: null; listPop?: null; listLength?: null; listRange?: null }|{ kind?: "listAppend"; put?: null; "delete"?: null; increment?: null; listAppend: ringkv.v1.ListRequest.$Shape; listPrepend?: null; listRemove?: null; get?: null; listPop?: null; listLength?: null; listRange?: null }|{ kind?: "listPrepend"; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend: ringkv.v1.ListRequest.$Shape; listRemove?: null; get?: null; listPop?: null; listLength?: null; listRange?: null }|{ kind?: "listRemove"; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove: ringkv.v1.ListRequest.$Shape; get?: null; listPop?: null; listLength?: null; listRange?: null }|{ kind?: "get"; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; get: ringkv.v1.GetRequest.$Shape; listPop?: null; listLength?: null; listRange?: null }|{ kind?: "listPop"; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; get?: null; listPop: ringkv.v1.ListPopRequest.$Shape; listLength?: null; listRange?: null }|{ kind?: "listLength"; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; get?: null; listPop?: null; listLength: ringkv.v1.GetRequest.$Shape; listRange?: null }|{ kind?: "listRange"; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; get?: null; listPop?: null; listLength?: null; listRange: ringkv.v1.ListRangeRequest.$Shape })
            );
        }

        /**
         * Properties of a TransactRequest.
         * @deprecated Use ringkv.v1.TransactRequest.$Properties instead.
         */
        interface ITransactRequest extends ringkv.v1.TransactRequest.$Properties {
        }

        /** Represents a TransactRequest. */
        class TransactRequest {

            /**
             * Constructs a new TransactRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.TransactRequest.$Properties);

            /** TransactRequest header. */
            header?: (ringkv.v1.WriteHeader.$Properties|null);

            /** TransactRequest compare. */
            compare: ringkv.v1.Compare.$Properties[];

            /** TransactRequest then. */
            then: ringkv.v1.Operation.$Properties[];

            /** TransactRequest otherwise. */
            otherwise: ringkv.v1.Operation.$Properties[];

            /** TransactRequest actor. */
            actor: string;

            /** TransactRequest age. */
            age: number;

            /** TransactRequest reserve. */
            reserve: boolean;

            /**
             * Encodes the specified TransactRequest message. Does not implicitly {@link ringkv.v1.TransactRequest.verify|verify} messages.
             * @param message TransactRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.TransactRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TransactRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.TransactRequest & ringkv.v1.TransactRequest.$Shape} TransactRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.TransactRequest & ringkv.v1.TransactRequest.$Shape;
        }

        namespace TransactRequest {

            /** Properties of a TransactRequest. */
            interface $Properties {

                /** TransactRequest header */
                header?: (ringkv.v1.WriteHeader.$Properties|null);

                /** TransactRequest compare */
                compare?: (ringkv.v1.Compare.$Properties[]|null);

                /** TransactRequest then */
                then?: (ringkv.v1.Operation.$Properties[]|null);

                /** TransactRequest otherwise */
                otherwise?: (ringkv.v1.Operation.$Properties[]|null);

                /** TransactRequest actor */
                actor?: (string|null);

                /** TransactRequest age */
                age?: (number|null);

                /** TransactRequest reserve */
                reserve?: (boolean|null);

            }

            /** Shape of a TransactRequest. */
            type $Shape = {
              header?: ringkv.v1.WriteHeader.$Shape|null;
              compare?: ringkv.v1.Compare.$Shape[]|null;
              then?: ringkv.v1.Operation.$Shape[]|null;
              otherwise?: ringkv.v1.Operation.$Shape[]|null;
              actor?: string|null;
              age?: number|null;
              reserve?: boolean|null;
            };
        }

        /**
         * Properties of an OperationResult.
         * @deprecated Use ringkv.v1.OperationResult.$Properties instead.
         */
        interface IOperationResult extends ringkv.v1.OperationResult.$Properties {
        }

        /** Represents an OperationResult. */
        class OperationResult {

            /**
             * Constructs a new OperationResult.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.OperationResult.$Properties);

            /** OperationResult written. */
            written?: (ringkv.v1.WriteResponse.$Properties|null);

            /** OperationResult row. */
            row?: (ringkv.v1.Row.$Properties|null);

            /** OperationResult listRange. */
            listRange?: (ringkv.v1.ListRangeResponse.$Properties|null);

            /** OperationResult kind. */
            kind?: ("written"|"row"|"listRange");

            /**
             * Encodes the specified OperationResult message. Does not implicitly {@link ringkv.v1.OperationResult.verify|verify} messages.
             * @param message OperationResult message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.OperationResult.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an OperationResult message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.OperationResult & ringkv.v1.OperationResult.$Shape} OperationResult
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.OperationResult & ringkv.v1.OperationResult.$Shape;
        }

        namespace OperationResult {

            /** Properties of an OperationResult. */
            interface $Properties {

                /** OperationResult written */
                written?: (ringkv.v1.WriteResponse.$Properties|null);

                /** OperationResult row */
                row?: (ringkv.v1.Row.$Properties|null);

                /** OperationResult listRange */
                listRange?: (ringkv.v1.ListRangeResponse.$Properties|null);

                /** OperationResult kind */
                kind?: ("written"|"row"|"listRange");

            }

            /** Narrowed shape of an OperationResult. */
            type $Shape = {
              written?: ringkv.v1.WriteResponse.$Shape|null;
              row?: ringkv.v1.Row.$Shape|null;
              listRange?: ringkv.v1.ListRangeResponse.$Shape|null;
            } & (
              ({ kind?: undefined; written?: null; row?: null; listRange?: null }|{ kind?: "written"; written: ringkv.v1.WriteResponse.$Shape; row?: null; listRange?: null }|{ kind?: "row"; written?: null; row: ringkv.v1.Row.$Shape; listRange?: null }|{ kind?: "listRange"; written?: null; row?: null; listRange: ringkv.v1.ListRangeResponse.$Shape })
            );
        }

        /**
         * Properties of a TransactResponse.
         * @deprecated Use ringkv.v1.TransactResponse.$Properties instead.
         */
        interface ITransactResponse extends ringkv.v1.TransactResponse.$Properties {
        }

        /** Represents a TransactResponse. */
        class TransactResponse {

            /**
             * Constructs a new TransactResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.TransactResponse.$Properties);

            /** TransactResponse succeeded. */
            succeeded: boolean;

            /** TransactResponse results. */
            results: ringkv.v1.OperationResult.$Properties[];

            /** TransactResponse timestamp. */
            timestamp: number;

            /** TransactResponse id. */
            id?: (ringkv.v1.OperationId.$Properties|null);

            /** TransactResponse resultsForgotten. */
            resultsForgotten: boolean;

            /** TransactResponse resultsTooLarge. */
            resultsTooLarge: boolean;

            /**
             * Encodes the specified TransactResponse message. Does not implicitly {@link ringkv.v1.TransactResponse.verify|verify} messages.
             * @param message TransactResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.TransactResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TransactResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.TransactResponse & ringkv.v1.TransactResponse.$Shape} TransactResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.TransactResponse & ringkv.v1.TransactResponse.$Shape;
        }

        namespace TransactResponse {

            /** Properties of a TransactResponse. */
            interface $Properties {

                /** TransactResponse succeeded */
                succeeded?: (boolean|null);

                /** TransactResponse results */
                results?: (ringkv.v1.OperationResult.$Properties[]|null);

                /** TransactResponse timestamp */
                timestamp?: (number|null);

                /** TransactResponse id */
                id?: (ringkv.v1.OperationId.$Properties|null);

                /** TransactResponse resultsForgotten */
                resultsForgotten?: (boolean|null);

                /** TransactResponse resultsTooLarge */
                resultsTooLarge?: (boolean|null);

            }

            /** Shape of a TransactResponse. */
            type $Shape = {
              succeeded?: boolean|null;
              results?: ringkv.v1.OperationResult.$Shape[]|null;
              timestamp?: number|null;
              id?: ringkv.v1.OperationId.$Shape|null;
              resultsForgotten?: boolean|null;
              resultsTooLarge?: boolean|null;
            };
        }

        /**
         * Properties of a BeginRequest.
         * @deprecated Use ringkv.v1.BeginRequest.$Properties instead.
         */
        interface IBeginRequest extends ringkv.v1.BeginRequest.$Properties {
        }

        /** Represents a BeginRequest. */
        class BeginRequest {

            /**
             * Constructs a new BeginRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.BeginRequest.$Properties);

            /** BeginRequest floor. */
            floor: number;

            /** BeginRequest behindCommits. */
            behindCommits: boolean;

            /**
             * Encodes the specified BeginRequest message. Does not implicitly {@link ringkv.v1.BeginRequest.verify|verify} messages.
             * @param message BeginRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.BeginRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BeginRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.BeginRequest & ringkv.v1.BeginRequest.$Shape} BeginRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.BeginRequest & ringkv.v1.BeginRequest.$Shape;
        }

        namespace BeginRequest {

            /** Properties of a BeginRequest. */
            interface $Properties {

                /** BeginRequest floor */
                floor?: (number|null);

                /** BeginRequest behindCommits */
                behindCommits?: (boolean|null);

            }

            /** Shape of a BeginRequest. */
            type $Shape = ringkv.v1.BeginRequest.$Properties;
        }

        /**
         * Properties of a BeginResponse.
         * @deprecated Use ringkv.v1.BeginResponse.$Properties instead.
         */
        interface IBeginResponse extends ringkv.v1.BeginResponse.$Properties {
        }

        /** Represents a BeginResponse. */
        class BeginResponse {

            /**
             * Constructs a new BeginResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.BeginResponse.$Properties);

            /** BeginResponse timestamp. */
            timestamp: number;

            /**
             * Encodes the specified BeginResponse message. Does not implicitly {@link ringkv.v1.BeginResponse.verify|verify} messages.
             * @param message BeginResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.BeginResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BeginResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.BeginResponse & ringkv.v1.BeginResponse.$Shape} BeginResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.BeginResponse & ringkv.v1.BeginResponse.$Shape;
        }

        namespace BeginResponse {

            /** Properties of a BeginResponse. */
            interface $Properties {

                /** BeginResponse timestamp */
                timestamp?: (number|null);

            }

            /** Shape of a BeginResponse. */
            type $Shape = ringkv.v1.BeginResponse.$Properties;
        }

        /**
         * Properties of a ReadKey.
         * @deprecated Use ringkv.v1.ReadKey.$Properties instead.
         */
        interface IReadKey extends ringkv.v1.ReadKey.$Properties {
        }

        /** Represents a ReadKey. */
        class ReadKey {

            /**
             * Constructs a new ReadKey.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ReadKey.$Properties);

            /** ReadKey keyspace. */
            keyspace: string;

            /** ReadKey key. */
            key: Uint8Array;

            /** ReadKey timestamp. */
            timestamp: number;

            /** ReadKey readAt. */
            readAt: number;

            /** ReadKey keyspaceId. */
            keyspaceId: number;

            /**
             * Encodes the specified ReadKey message. Does not implicitly {@link ringkv.v1.ReadKey.verify|verify} messages.
             * @param message ReadKey message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ReadKey.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReadKey message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ReadKey & ringkv.v1.ReadKey.$Shape} ReadKey
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ReadKey & ringkv.v1.ReadKey.$Shape;
        }

        namespace ReadKey {

            /** Properties of a ReadKey. */
            interface $Properties {

                /** ReadKey keyspace */
                keyspace?: (string|null);

                /** ReadKey key */
                key?: (Uint8Array|null);

                /** ReadKey timestamp */
                timestamp?: (number|null);

                /** ReadKey readAt */
                readAt?: (number|null);

                /** ReadKey keyspaceId */
                keyspaceId?: (number|null);

            }

            /** Shape of a ReadKey. */
            type $Shape = ringkv.v1.ReadKey.$Properties;
        }

        /**
         * Properties of a ReadRange.
         * @deprecated Use ringkv.v1.ReadRange.$Properties instead.
         */
        interface IReadRange extends ringkv.v1.ReadRange.$Properties {
        }

        /** Represents a ReadRange. */
        class ReadRange {

            /**
             * Constructs a new ReadRange.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ReadRange.$Properties);

            /** ReadRange keyspace. */
            keyspace: string;

            /** ReadRange partitionOf. */
            partitionOf: Uint8Array;

            /** ReadRange start. */
            start: Uint8Array;

            /** ReadRange end. */
            end: Uint8Array;

            /** ReadRange rows. */
            rows: ringkv.v1.ReadKey.$Properties[];

            /** ReadRange readAt. */
            readAt: number;

            /** ReadRange keyspaceId. */
            keyspaceId: number;

            /**
             * Encodes the specified ReadRange message. Does not implicitly {@link ringkv.v1.ReadRange.verify|verify} messages.
             * @param message ReadRange message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ReadRange.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReadRange message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ReadRange & ringkv.v1.ReadRange.$Shape} ReadRange
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ReadRange & ringkv.v1.ReadRange.$Shape;
        }

        namespace ReadRange {

            /** Properties of a ReadRange. */
            interface $Properties {

                /** ReadRange keyspace */
                keyspace?: (string|null);

                /** ReadRange partitionOf */
                partitionOf?: (Uint8Array|null);

                /** ReadRange start */
                start?: (Uint8Array|null);

                /** ReadRange end */
                end?: (Uint8Array|null);

                /** ReadRange rows */
                rows?: (ringkv.v1.ReadKey.$Properties[]|null);

                /** ReadRange readAt */
                readAt?: (number|null);

                /** ReadRange keyspaceId */
                keyspaceId?: (number|null);

            }

            /** Shape of a ReadRange. */
            type $Shape = ringkv.v1.ReadRange.$Properties;
        }

        /**
         * Properties of a CommitRequest.
         * @deprecated Use ringkv.v1.CommitRequest.$Properties instead.
         */
        interface ICommitRequest extends ringkv.v1.CommitRequest.$Properties {
        }

        /** Represents a CommitRequest. */
        class CommitRequest {

            /**
             * Constructs a new CommitRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.CommitRequest.$Properties);

            /** CommitRequest header. */
            header?: (ringkv.v1.WriteHeader.$Properties|null);

            /** CommitRequest reads. */
            reads: ringkv.v1.ReadKey.$Properties[];

            /** CommitRequest ranges. */
            ranges: ringkv.v1.ReadRange.$Properties[];

            /** CommitRequest writes. */
            writes: ringkv.v1.Operation.$Properties[];

            /** CommitRequest age. */
            age: number;

            /** CommitRequest actor. */
            actor: string;

            /**
             * Encodes the specified CommitRequest message. Does not implicitly {@link ringkv.v1.CommitRequest.verify|verify} messages.
             * @param message CommitRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.CommitRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a CommitRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.CommitRequest & ringkv.v1.CommitRequest.$Shape} CommitRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.CommitRequest & ringkv.v1.CommitRequest.$Shape;
        }

        namespace CommitRequest {

            /** Properties of a CommitRequest. */
            interface $Properties {

                /** CommitRequest header */
                header?: (ringkv.v1.WriteHeader.$Properties|null);

                /** CommitRequest reads */
                reads?: (ringkv.v1.ReadKey.$Properties[]|null);

                /** CommitRequest ranges */
                ranges?: (ringkv.v1.ReadRange.$Properties[]|null);

                /** CommitRequest writes */
                writes?: (ringkv.v1.Operation.$Properties[]|null);

                /** CommitRequest age */
                age?: (number|null);

                /** CommitRequest actor */
                actor?: (string|null);

            }

            /** Shape of a CommitRequest. */
            type $Shape = {
              header?: ringkv.v1.WriteHeader.$Shape|null;
              reads?: ringkv.v1.ReadKey.$Shape[]|null;
              ranges?: ringkv.v1.ReadRange.$Shape[]|null;
              writes?: ringkv.v1.Operation.$Shape[]|null;
              age?: number|null;
              actor?: string|null;
            };
        }

        /**
         * Properties of a ReserveKey.
         * @deprecated Use ringkv.v1.ReserveKey.$Properties instead.
         */
        interface IReserveKey extends ringkv.v1.ReserveKey.$Properties {
        }

        /** Represents a ReserveKey. */
        class ReserveKey {

            /**
             * Constructs a new ReserveKey.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ReserveKey.$Properties);

            /** ReserveKey keyspace. */
            keyspace: string;

            /** ReserveKey key. */
            key: Uint8Array;

            /** ReserveKey mode. */
            mode: ringkv.v1.ReserveKey.Mode;

            /** ReserveKey optional. */
            optional: boolean;

            /**
             * Encodes the specified ReserveKey message. Does not implicitly {@link ringkv.v1.ReserveKey.verify|verify} messages.
             * @param message ReserveKey message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ReserveKey.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReserveKey message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ReserveKey & ringkv.v1.ReserveKey.$Shape} ReserveKey
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ReserveKey & ringkv.v1.ReserveKey.$Shape;
        }

        namespace ReserveKey {

            /** Properties of a ReserveKey. */
            interface $Properties {

                /** ReserveKey keyspace */
                keyspace?: (string|null);

                /** ReserveKey key */
                key?: (Uint8Array|null);

                /** ReserveKey mode */
                mode?: (ringkv.v1.ReserveKey.Mode|null);

                /** ReserveKey optional */
                optional?: (boolean|null);

            }

            /** Shape of a ReserveKey. */
            type $Shape = ringkv.v1.ReserveKey.$Properties;

            /** Mode enum. */
            enum Mode {

                /** MODE_UPDATE value */
                MODE_UPDATE = 0,

                /** MODE_READ value */
                MODE_READ = 1,

                /** MODE_WRITE value */
                MODE_WRITE = 2
            }
        }

        /**
         * Properties of a ReserveRequest.
         * @deprecated Use ringkv.v1.ReserveRequest.$Properties instead.
         */
        interface IReserveRequest extends ringkv.v1.ReserveRequest.$Properties {
        }

        /** Represents a ReserveRequest. */
        class ReserveRequest {

            /**
             * Constructs a new ReserveRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ReserveRequest.$Properties);

            /** ReserveRequest id. */
            id?: (ringkv.v1.OperationId.$Properties|null);

            /** ReserveRequest keys. */
            keys: ringkv.v1.ReserveKey.$Properties[];

            /** ReserveRequest age. */
            age: number;

            /** ReserveRequest holdsOthers. */
            holdsOthers: boolean;

            /** ReserveRequest floor. */
            floor: number;

            /**
             * Encodes the specified ReserveRequest message. Does not implicitly {@link ringkv.v1.ReserveRequest.verify|verify} messages.
             * @param message ReserveRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ReserveRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReserveRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ReserveRequest & ringkv.v1.ReserveRequest.$Shape} ReserveRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ReserveRequest & ringkv.v1.ReserveRequest.$Shape;
        }

        namespace ReserveRequest {

            /** Properties of a ReserveRequest. */
            interface $Properties {

                /** ReserveRequest id */
                id?: (ringkv.v1.OperationId.$Properties|null);

                /** ReserveRequest keys */
                keys?: (ringkv.v1.ReserveKey.$Properties[]|null);

                /** ReserveRequest age */
                age?: (number|null);

                /** ReserveRequest holdsOthers */
                holdsOthers?: (boolean|null);

                /** ReserveRequest floor */
                floor?: (number|null);

            }

            /** Shape of a ReserveRequest. */
            type $Shape = ringkv.v1.ReserveRequest.$Properties;
        }

        /**
         * Properties of a ReservedKey.
         * @deprecated Use ringkv.v1.ReservedKey.$Properties instead.
         */
        interface IReservedKey extends ringkv.v1.ReservedKey.$Properties {
        }

        /** Represents a ReservedKey. */
        class ReservedKey {

            /**
             * Constructs a new ReservedKey.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ReservedKey.$Properties);

            /** ReservedKey reserved. */
            reserved: boolean;

            /** ReservedKey row. */
            row?: (ringkv.v1.Row.$Properties|null);

            /** ReservedKey keyspaceId. */
            keyspaceId: number;

            /**
             * Encodes the specified ReservedKey message. Does not implicitly {@link ringkv.v1.ReservedKey.verify|verify} messages.
             * @param message ReservedKey message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ReservedKey.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReservedKey message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ReservedKey & ringkv.v1.ReservedKey.$Shape} ReservedKey
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ReservedKey & ringkv.v1.ReservedKey.$Shape;
        }

        namespace ReservedKey {

            /** Properties of a ReservedKey. */
            interface $Properties {

                /** ReservedKey reserved */
                reserved?: (boolean|null);

                /** ReservedKey row */
                row?: (ringkv.v1.Row.$Properties|null);

                /** ReservedKey keyspaceId */
                keyspaceId?: (number|null);

            }

            /** Shape of a ReservedKey. */
            type $Shape = {
              reserved?: boolean|null;
              row?: ringkv.v1.Row.$Shape|null;
              keyspaceId?: number|null;
            };
        }

        /**
         * Properties of a ReserveResponse.
         * @deprecated Use ringkv.v1.ReserveResponse.$Properties instead.
         */
        interface IReserveResponse extends ringkv.v1.ReserveResponse.$Properties {
        }

        /** Represents a ReserveResponse. */
        class ReserveResponse {

            /**
             * Constructs a new ReserveResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ReserveResponse.$Properties);

            /** ReserveResponse granted. */
            granted: boolean;

            /** ReserveResponse keys. */
            keys: ringkv.v1.ReservedKey.$Properties[];

            /** ReserveResponse readAt. */
            readAt: number;

            /** ReserveResponse age. */
            age: number;

            /** ReserveResponse leaseMs. */
            leaseMs: number;

            /**
             * Encodes the specified ReserveResponse message. Does not implicitly {@link ringkv.v1.ReserveResponse.verify|verify} messages.
             * @param message ReserveResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ReserveResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReserveResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ReserveResponse & ringkv.v1.ReserveResponse.$Shape} ReserveResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ReserveResponse & ringkv.v1.ReserveResponse.$Shape;
        }

        namespace ReserveResponse {

            /** Properties of a ReserveResponse. */
            interface $Properties {

                /** ReserveResponse granted */
                granted?: (boolean|null);

                /** ReserveResponse keys */
                keys?: (ringkv.v1.ReservedKey.$Properties[]|null);

                /** ReserveResponse readAt */
                readAt?: (number|null);

                /** ReserveResponse age */
                age?: (number|null);

                /** ReserveResponse leaseMs */
                leaseMs?: (number|null);

            }

            /** Shape of a ReserveResponse. */
            type $Shape = {
              granted?: boolean|null;
              keys?: ringkv.v1.ReservedKey.$Shape[]|null;
              readAt?: number|null;
              age?: number|null;
              leaseMs?: number|null;
            };
        }

        /**
         * Properties of a ReservationRequest.
         * @deprecated Use ringkv.v1.ReservationRequest.$Properties instead.
         */
        interface IReservationRequest extends ringkv.v1.ReservationRequest.$Properties {
        }

        /** Represents a ReservationRequest. */
        class ReservationRequest {

            /**
             * Constructs a new ReservationRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ReservationRequest.$Properties);

            /** ReservationRequest id. */
            id?: (ringkv.v1.OperationId.$Properties|null);

            /** ReservationRequest keys. */
            keys: ringkv.v1.ReserveKey.$Properties[];

            /**
             * Encodes the specified ReservationRequest message. Does not implicitly {@link ringkv.v1.ReservationRequest.verify|verify} messages.
             * @param message ReservationRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ReservationRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReservationRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ReservationRequest & ringkv.v1.ReservationRequest.$Shape} ReservationRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ReservationRequest & ringkv.v1.ReservationRequest.$Shape;
        }

        namespace ReservationRequest {

            /** Properties of a ReservationRequest. */
            interface $Properties {

                /** ReservationRequest id */
                id?: (ringkv.v1.OperationId.$Properties|null);

                /** ReservationRequest keys */
                keys?: (ringkv.v1.ReserveKey.$Properties[]|null);

            }

            /** Shape of a ReservationRequest. */
            type $Shape = ringkv.v1.ReservationRequest.$Properties;
        }

        /**
         * Properties of a ReservationResponse.
         * @deprecated Use ringkv.v1.ReservationResponse.$Properties instead.
         */
        interface IReservationResponse extends ringkv.v1.ReservationResponse.$Properties {
        }

        /** Represents a ReservationResponse. */
        class ReservationResponse {

            /**
             * Constructs a new ReservationResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ReservationResponse.$Properties);

            /** ReservationResponse held. */
            held: boolean;

            /**
             * Encodes the specified ReservationResponse message. Does not implicitly {@link ringkv.v1.ReservationResponse.verify|verify} messages.
             * @param message ReservationResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ReservationResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReservationResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ReservationResponse & ringkv.v1.ReservationResponse.$Shape} ReservationResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ReservationResponse & ringkv.v1.ReservationResponse.$Shape;
        }

        namespace ReservationResponse {

            /** Properties of a ReservationResponse. */
            interface $Properties {

                /** ReservationResponse held */
                held?: (boolean|null);

            }

            /** Shape of a ReservationResponse. */
            type $Shape = ringkv.v1.ReservationResponse.$Properties;
        }

        /**
         * Properties of a ResolveKey.
         * @deprecated Use ringkv.v1.ResolveKey.$Properties instead.
         */
        interface IResolveKey extends ringkv.v1.ResolveKey.$Properties {
        }

        /** Represents a ResolveKey. */
        class ResolveKey {

            /**
             * Constructs a new ResolveKey.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ResolveKey.$Properties);

            /** ResolveKey keyspace. */
            keyspace: string;

            /** ResolveKey key. */
            key: Uint8Array;

            /**
             * Encodes the specified ResolveKey message. Does not implicitly {@link ringkv.v1.ResolveKey.verify|verify} messages.
             * @param message ResolveKey message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ResolveKey.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ResolveKey message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ResolveKey & ringkv.v1.ResolveKey.$Shape} ResolveKey
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ResolveKey & ringkv.v1.ResolveKey.$Shape;
        }

        namespace ResolveKey {

            /** Properties of a ResolveKey. */
            interface $Properties {

                /** ResolveKey keyspace */
                keyspace?: (string|null);

                /** ResolveKey key */
                key?: (Uint8Array|null);

            }

            /** Shape of a ResolveKey. */
            type $Shape = ringkv.v1.ResolveKey.$Properties;
        }

        /**
         * Properties of a ResolveRequest.
         * @deprecated Use ringkv.v1.ResolveRequest.$Properties instead.
         */
        interface IResolveRequest extends ringkv.v1.ResolveRequest.$Properties {
        }

        /** Represents a ResolveRequest. */
        class ResolveRequest {

            /**
             * Constructs a new ResolveRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ResolveRequest.$Properties);

            /** ResolveRequest id. */
            id?: (ringkv.v1.OperationId.$Properties|null);

            /** ResolveRequest keys. */
            keys: ringkv.v1.ResolveKey.$Properties[];

            /** ResolveRequest pop. */
            pop?: (ringkv.v1.ListPopRequest.$Properties|null);

            /**
             * Encodes the specified ResolveRequest message. Does not implicitly {@link ringkv.v1.ResolveRequest.verify|verify} messages.
             * @param message ResolveRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ResolveRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ResolveRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ResolveRequest & ringkv.v1.ResolveRequest.$Shape} ResolveRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ResolveRequest & ringkv.v1.ResolveRequest.$Shape;
        }

        namespace ResolveRequest {

            /** Properties of a ResolveRequest. */
            interface $Properties {

                /** ResolveRequest id */
                id?: (ringkv.v1.OperationId.$Properties|null);

                /** ResolveRequest keys */
                keys?: (ringkv.v1.ResolveKey.$Properties[]|null);

                /** ResolveRequest pop */
                pop?: (ringkv.v1.ListPopRequest.$Properties|null);

            }

            /** Shape of a ResolveRequest. */
            type $Shape = ringkv.v1.ResolveRequest.$Properties;
        }

        /**
         * Properties of a ResolveResponse.
         * @deprecated Use ringkv.v1.ResolveResponse.$Properties instead.
         */
        interface IResolveResponse extends ringkv.v1.ResolveResponse.$Properties {
        }

        /** Represents a ResolveResponse. */
        class ResolveResponse {

            /**
             * Constructs a new ResolveResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ResolveResponse.$Properties);

            /** ResolveResponse outcome. */
            outcome: ringkv.v1.ResolveResponse.Outcome;

            /** ResolveResponse timestamp. */
            timestamp: number;

            /** ResolveResponse popped. */
            popped?: (ringkv.v1.List.$Properties|null);

            /**
             * Encodes the specified ResolveResponse message. Does not implicitly {@link ringkv.v1.ResolveResponse.verify|verify} messages.
             * @param message ResolveResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ResolveResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ResolveResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ResolveResponse & ringkv.v1.ResolveResponse.$Shape} ResolveResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ResolveResponse & ringkv.v1.ResolveResponse.$Shape;
        }

        namespace ResolveResponse {

            /** Properties of a ResolveResponse. */
            interface $Properties {

                /** ResolveResponse outcome */
                outcome?: (ringkv.v1.ResolveResponse.Outcome|null);

                /** ResolveResponse timestamp */
                timestamp?: (number|null);

                /** ResolveResponse popped */
                popped?: (ringkv.v1.List.$Properties|null);

            }

            /** Shape of a ResolveResponse. */
            type $Shape = {
              outcome?: ringkv.v1.ResolveResponse.Outcome|null;
              timestamp?: number|null;
              popped?: ringkv.v1.List.$Shape|null;
            };

            /** Outcome enum. */
            enum Outcome {

                /** OUTCOME_UNSPECIFIED value */
                OUTCOME_UNSPECIFIED = 0,

                /** OUTCOME_COMMITTED value */
                OUTCOME_COMMITTED = 1,

                /** OUTCOME_ABORTED value */
                OUTCOME_ABORTED = 2,

                /** OUTCOME_EXPIRED value */
                OUTCOME_EXPIRED = 3
            }
        }

        /**
         * Properties of a VectorClock.
         * @deprecated Use ringkv.v1.VectorClock.$Properties instead.
         */
        interface IVectorClock extends ringkv.v1.VectorClock.$Properties {
        }

        /** Represents a VectorClock. */
        class VectorClock {

            /**
             * Constructs a new VectorClock.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.VectorClock.$Properties);

            /** VectorClock counters. */
            counters: { [k: string]: number };

            /** VectorClock dropped. */
            dropped: number;

            /**
             * Encodes the specified VectorClock message. Does not implicitly {@link ringkv.v1.VectorClock.verify|verify} messages.
             * @param message VectorClock message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.VectorClock.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a VectorClock message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.VectorClock & ringkv.v1.VectorClock.$Shape} VectorClock
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.VectorClock & ringkv.v1.VectorClock.$Shape;
        }

        namespace VectorClock {

            /** Properties of a VectorClock. */
            interface $Properties {

                /** VectorClock counters */
                counters?: ({ [k: string]: number }|null);

                /** VectorClock dropped */
                dropped?: (number|null);

            }

            /** Shape of a VectorClock. */
            type $Shape = ringkv.v1.VectorClock.$Properties;
        }

        /**
         * Properties of a ConflictSide.
         * @deprecated Use ringkv.v1.ConflictSide.$Properties instead.
         */
        interface IConflictSide extends ringkv.v1.ConflictSide.$Properties {
        }

        /** Represents a ConflictSide. */
        class ConflictSide {

            /**
             * Constructs a new ConflictSide.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ConflictSide.$Properties);

            /** ConflictSide timestamp. */
            timestamp: number;

            /** ConflictSide clock. */
            clock?: (ringkv.v1.VectorClock.$Properties|null);

            /** ConflictSide value. */
            value?: (ringkv.v1.Value.$Properties|null);

            /** ConflictSide author. */
            author: string;

            /** ConflictSide truncated. */
            truncated: boolean;

            /**
             * Encodes the specified ConflictSide message. Does not implicitly {@link ringkv.v1.ConflictSide.verify|verify} messages.
             * @param message ConflictSide message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ConflictSide.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ConflictSide message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ConflictSide & ringkv.v1.ConflictSide.$Shape} ConflictSide
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ConflictSide & ringkv.v1.ConflictSide.$Shape;
        }

        namespace ConflictSide {

            /** Properties of a ConflictSide. */
            interface $Properties {

                /** ConflictSide timestamp */
                timestamp?: (number|null);

                /** ConflictSide clock */
                clock?: (ringkv.v1.VectorClock.$Properties|null);

                /** ConflictSide value */
                value?: (ringkv.v1.Value.$Properties|null);

                /** ConflictSide author */
                author?: (string|null);

                /** ConflictSide truncated */
                truncated?: (boolean|null);

            }

            /** Shape of a ConflictSide. */
            type $Shape = {
              timestamp?: number|null;
              clock?: ringkv.v1.VectorClock.$Shape|null;
              value?: ringkv.v1.Value.$Shape|null;
              author?: string|null;
              truncated?: boolean|null;
            };
        }

        /**
         * Properties of a ConflictOverlap.
         * @deprecated Use ringkv.v1.ConflictOverlap.$Properties instead.
         */
        interface IConflictOverlap extends ringkv.v1.ConflictOverlap.$Properties {
        }

        /** Represents a ConflictOverlap. */
        class ConflictOverlap {

            /**
             * Constructs a new ConflictOverlap.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ConflictOverlap.$Properties);

            /** ConflictOverlap start. */
            start: number;

            /** ConflictOverlap end. */
            end: number;

            /**
             * Encodes the specified ConflictOverlap message. Does not implicitly {@link ringkv.v1.ConflictOverlap.verify|verify} messages.
             * @param message ConflictOverlap message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ConflictOverlap.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ConflictOverlap message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ConflictOverlap & ringkv.v1.ConflictOverlap.$Shape} ConflictOverlap
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ConflictOverlap & ringkv.v1.ConflictOverlap.$Shape;
        }

        namespace ConflictOverlap {

            /** Properties of a ConflictOverlap. */
            interface $Properties {

                /** ConflictOverlap start */
                start?: (number|null);

                /** ConflictOverlap end */
                end?: (number|null);

            }

            /** Shape of a ConflictOverlap. */
            type $Shape = ringkv.v1.ConflictOverlap.$Properties;
        }

        /**
         * Properties of a Conflict.
         * @deprecated Use ringkv.v1.Conflict.$Properties instead.
         */
        interface IConflict extends ringkv.v1.Conflict.$Properties {
        }

        /** Represents a Conflict. */
        class Conflict {

            /**
             * Constructs a new Conflict.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.Conflict.$Properties);

            /** Conflict key. */
            key: Uint8Array;

            /** Conflict relation. */
            relation: string;

            /** Conflict reason. */
            reason: string;

            /** Conflict base. */
            base?: (ringkv.v1.ConflictSide.$Properties|null);

            /** Conflict theirs. */
            theirs?: (ringkv.v1.ConflictSide.$Properties|null);

            /** Conflict mine. */
            mine?: (ringkv.v1.ConflictSide.$Properties|null);

            /** Conflict cause. */
            cause: string;

            /** Conflict overlap. */
            overlap?: (ringkv.v1.ConflictOverlap.$Properties|null);

            /** Conflict keyspace. */
            keyspace: string;

            /** Conflict newestContext. */
            newestContext: Uint8Array;

            /**
             * Encodes the specified Conflict message. Does not implicitly {@link ringkv.v1.Conflict.verify|verify} messages.
             * @param message Conflict message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.Conflict.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Conflict message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.Conflict & ringkv.v1.Conflict.$Shape} Conflict
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.Conflict & ringkv.v1.Conflict.$Shape;
        }

        namespace Conflict {

            /** Properties of a Conflict. */
            interface $Properties {

                /** Conflict key */
                key?: (Uint8Array|null);

                /** Conflict relation */
                relation?: (string|null);

                /** Conflict reason */
                reason?: (string|null);

                /** Conflict base */
                base?: (ringkv.v1.ConflictSide.$Properties|null);

                /** Conflict theirs */
                theirs?: (ringkv.v1.ConflictSide.$Properties|null);

                /** Conflict mine */
                mine?: (ringkv.v1.ConflictSide.$Properties|null);

                /** Conflict cause */
                cause?: (string|null);

                /** Conflict overlap */
                overlap?: (ringkv.v1.ConflictOverlap.$Properties|null);

                /** Conflict keyspace */
                keyspace?: (string|null);

                /** Conflict newestContext */
                newestContext?: (Uint8Array|null);

            }

            /** Shape of a Conflict. */
            type $Shape = {
              key?: Uint8Array|null;
              relation?: string|null;
              reason?: string|null;
              base?: ringkv.v1.ConflictSide.$Shape|null;
              theirs?: ringkv.v1.ConflictSide.$Shape|null;
              mine?: ringkv.v1.ConflictSide.$Shape|null;
              cause?: string|null;
              overlap?: ringkv.v1.ConflictOverlap.$Shape|null;
              keyspace?: string|null;
              newestContext?: Uint8Array|null;
            };
        }

        /**
         * Properties of a ConflictsRequest.
         * @deprecated Use ringkv.v1.ConflictsRequest.$Properties instead.
         */
        interface IConflictsRequest extends ringkv.v1.ConflictsRequest.$Properties {
        }

        /** Represents a ConflictsRequest. */
        class ConflictsRequest {

            /**
             * Constructs a new ConflictsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ConflictsRequest.$Properties);

            /** ConflictsRequest keyspace. */
            keyspace: string;

            /** ConflictsRequest key. */
            key: Uint8Array;

            /** ConflictsRequest limit. */
            limit: number;

            /** ConflictsRequest at. */
            at: number;

            /**
             * Encodes the specified ConflictsRequest message. Does not implicitly {@link ringkv.v1.ConflictsRequest.verify|verify} messages.
             * @param message ConflictsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ConflictsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ConflictsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ConflictsRequest & ringkv.v1.ConflictsRequest.$Shape} ConflictsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ConflictsRequest & ringkv.v1.ConflictsRequest.$Shape;
        }

        namespace ConflictsRequest {

            /** Properties of a ConflictsRequest. */
            interface $Properties {

                /** ConflictsRequest keyspace */
                keyspace?: (string|null);

                /** ConflictsRequest key */
                key?: (Uint8Array|null);

                /** ConflictsRequest limit */
                limit?: (number|null);

                /** ConflictsRequest at */
                at?: (number|null);

            }

            /** Shape of a ConflictsRequest. */
            type $Shape = ringkv.v1.ConflictsRequest.$Properties;
        }

        /**
         * Properties of a LoggedConflict.
         * @deprecated Use ringkv.v1.LoggedConflict.$Properties instead.
         */
        interface ILoggedConflict extends ringkv.v1.LoggedConflict.$Properties {
        }

        /** Represents a LoggedConflict. */
        class LoggedConflict {

            /**
             * Constructs a new LoggedConflict.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.LoggedConflict.$Properties);

            /** LoggedConflict at. */
            at: number;

            /** LoggedConflict conflict. */
            conflict?: (ringkv.v1.Conflict.$Properties|null);

            /** LoggedConflict outcome. */
            outcome: ringkv.v1.WriteOutcome;

            /** LoggedConflict policy. */
            policy: ringkv.v1.ConflictPolicy;

            /** LoggedConflict merged. */
            merged?: (ringkv.v1.ConflictSide.$Properties|null);

            /** LoggedConflict id. */
            id?: (ringkv.v1.OperationId.$Properties|null);

            /**
             * Encodes the specified LoggedConflict message. Does not implicitly {@link ringkv.v1.LoggedConflict.verify|verify} messages.
             * @param message LoggedConflict message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.LoggedConflict.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LoggedConflict message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.LoggedConflict & ringkv.v1.LoggedConflict.$Shape} LoggedConflict
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.LoggedConflict & ringkv.v1.LoggedConflict.$Shape;
        }

        namespace LoggedConflict {

            /** Properties of a LoggedConflict. */
            interface $Properties {

                /** LoggedConflict at */
                at?: (number|null);

                /** LoggedConflict conflict */
                conflict?: (ringkv.v1.Conflict.$Properties|null);

                /** LoggedConflict outcome */
                outcome?: (ringkv.v1.WriteOutcome|null);

                /** LoggedConflict policy */
                policy?: (ringkv.v1.ConflictPolicy|null);

                /** LoggedConflict merged */
                merged?: (ringkv.v1.ConflictSide.$Properties|null);

                /** LoggedConflict id */
                id?: (ringkv.v1.OperationId.$Properties|null);

            }

            /** Shape of a LoggedConflict. */
            type $Shape = {
              at?: number|null;
              conflict?: ringkv.v1.Conflict.$Shape|null;
              outcome?: ringkv.v1.WriteOutcome|null;
              policy?: ringkv.v1.ConflictPolicy|null;
              merged?: ringkv.v1.ConflictSide.$Shape|null;
              id?: ringkv.v1.OperationId.$Shape|null;
            };
        }

        /**
         * Properties of a ConflictsResponse.
         * @deprecated Use ringkv.v1.ConflictsResponse.$Properties instead.
         */
        interface IConflictsResponse extends ringkv.v1.ConflictsResponse.$Properties {
        }

        /** Represents a ConflictsResponse. */
        class ConflictsResponse {

            /**
             * Constructs a new ConflictsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ConflictsResponse.$Properties);

            /** ConflictsResponse conflicts. */
            conflicts: ringkv.v1.LoggedConflict.$Properties[];

            /** ConflictsResponse since. */
            since: number;

            /**
             * Encodes the specified ConflictsResponse message. Does not implicitly {@link ringkv.v1.ConflictsResponse.verify|verify} messages.
             * @param message ConflictsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ConflictsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ConflictsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ConflictsResponse & ringkv.v1.ConflictsResponse.$Shape} ConflictsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ConflictsResponse & ringkv.v1.ConflictsResponse.$Shape;
        }

        namespace ConflictsResponse {

            /** Properties of a ConflictsResponse. */
            interface $Properties {

                /** ConflictsResponse conflicts */
                conflicts?: (ringkv.v1.LoggedConflict.$Properties[]|null);

                /** ConflictsResponse since */
                since?: (number|null);

            }

            /** Shape of a ConflictsResponse. */
            type $Shape = {
              conflicts?: ringkv.v1.LoggedConflict.$Shape[]|null;
              since?: number|null;
            };
        }

        /**
         * Properties of a HistoryRequest.
         * @deprecated Use ringkv.v1.HistoryRequest.$Properties instead.
         */
        interface IHistoryRequest extends ringkv.v1.HistoryRequest.$Properties {
        }

        /** Represents a HistoryRequest. */
        class HistoryRequest {

            /**
             * Constructs a new HistoryRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.HistoryRequest.$Properties);

            /** HistoryRequest keyspace. */
            keyspace: string;

            /** HistoryRequest key. */
            key: Uint8Array;

            /** HistoryRequest limit. */
            limit: number;

            /** HistoryRequest at. */
            at: number;

            /**
             * Encodes the specified HistoryRequest message. Does not implicitly {@link ringkv.v1.HistoryRequest.verify|verify} messages.
             * @param message HistoryRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.HistoryRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a HistoryRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.HistoryRequest & ringkv.v1.HistoryRequest.$Shape} HistoryRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.HistoryRequest & ringkv.v1.HistoryRequest.$Shape;
        }

        namespace HistoryRequest {

            /** Properties of a HistoryRequest. */
            interface $Properties {

                /** HistoryRequest keyspace */
                keyspace?: (string|null);

                /** HistoryRequest key */
                key?: (Uint8Array|null);

                /** HistoryRequest limit */
                limit?: (number|null);

                /** HistoryRequest at */
                at?: (number|null);

            }

            /** Shape of a HistoryRequest. */
            type $Shape = ringkv.v1.HistoryRequest.$Properties;
        }

        /**
         * Properties of a HistoryResponse.
         * @deprecated Use ringkv.v1.HistoryResponse.$Properties instead.
         */
        interface IHistoryResponse extends ringkv.v1.HistoryResponse.$Properties {
        }

        /** Represents a HistoryResponse. */
        class HistoryResponse {

            /**
             * Constructs a new HistoryResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.HistoryResponse.$Properties);

            /** HistoryResponse rows. */
            rows: ringkv.v1.Row.$Properties[];

            /** HistoryResponse complete. */
            complete: boolean;

            /**
             * Encodes the specified HistoryResponse message. Does not implicitly {@link ringkv.v1.HistoryResponse.verify|verify} messages.
             * @param message HistoryResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.HistoryResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a HistoryResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.HistoryResponse & ringkv.v1.HistoryResponse.$Shape} HistoryResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.HistoryResponse & ringkv.v1.HistoryResponse.$Shape;
        }

        namespace HistoryResponse {

            /** Properties of a HistoryResponse. */
            interface $Properties {

                /** HistoryResponse rows */
                rows?: (ringkv.v1.Row.$Properties[]|null);

                /** HistoryResponse complete */
                complete?: (boolean|null);

            }

            /** Shape of a HistoryResponse. */
            type $Shape = {
              rows?: ringkv.v1.Row.$Shape[]|null;
              complete?: boolean|null;
            };
        }

        /**
         * Properties of an Error.
         * @deprecated Use ringkv.v1.Error.$Properties instead.
         */
        interface IError extends ringkv.v1.Error.$Properties {
        }

        /** Represents an Error. */
        class Error {

            /**
             * Constructs a new Error.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.Error.$Properties);

            /** Error code. */
            code: number;

            /** Error name. */
            name: string;

            /** Error message. */
            message: string;

            /** Error conflicts. */
            conflicts: ringkv.v1.Conflict.$Properties[];

            /** Error retryAfterMs. */
            retryAfterMs: number;

            /** Error id. */
            id?: (ringkv.v1.OperationId.$Properties|null);

            /**
             * Encodes the specified Error message. Does not implicitly {@link ringkv.v1.Error.verify|verify} messages.
             * @param message Error message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.Error.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an Error message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.Error & ringkv.v1.Error.$Shape} Error
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.Error & ringkv.v1.Error.$Shape;
        }

        namespace Error {

            /** Properties of an Error. */
            interface $Properties {

                /** Error code */
                code?: (number|null);

                /** Error name */
                name?: (string|null);

                /** Error message */
                message?: (string|null);

                /** Error conflicts */
                conflicts?: (ringkv.v1.Conflict.$Properties[]|null);

                /** Error retryAfterMs */
                retryAfterMs?: (number|null);

                /** Error id */
                id?: (ringkv.v1.OperationId.$Properties|null);

            }

            /** Shape of an Error. */
            type $Shape = {
              code?: number|null;
              name?: string|null;
              message?: string|null;
              conflicts?: ringkv.v1.Conflict.$Shape[]|null;
              retryAfterMs?: number|null;
              id?: ringkv.v1.OperationId.$Shape|null;
            };
        }

        /**
         * Properties of a Hello.
         * @deprecated Use ringkv.v1.Hello.$Properties instead.
         */
        interface IHello extends ringkv.v1.Hello.$Properties {
        }

        /** Represents a Hello. */
        class Hello {

            /**
             * Constructs a new Hello.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.Hello.$Properties);

            /** Hello client. */
            client: Uint8Array;

            /** Hello actor. */
            actor: string;

            /** Hello wantRoutes. */
            wantRoutes: boolean;

            /**
             * Encodes the specified Hello message. Does not implicitly {@link ringkv.v1.Hello.verify|verify} messages.
             * @param message Hello message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.Hello.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Hello message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.Hello & ringkv.v1.Hello.$Shape} Hello
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.Hello & ringkv.v1.Hello.$Shape;
        }

        namespace Hello {

            /** Properties of a Hello. */
            interface $Properties {

                /** Hello client */
                client?: (Uint8Array|null);

                /** Hello actor */
                actor?: (string|null);

                /** Hello wantRoutes */
                wantRoutes?: (boolean|null);

            }

            /** Shape of a Hello. */
            type $Shape = ringkv.v1.Hello.$Properties;
        }

        /**
         * Properties of a Request.
         * @deprecated Use ringkv.v1.Request.$Properties instead.
         */
        interface IRequest extends ringkv.v1.Request.$Properties {
        }

        /** Represents a Request. */
        class Request {

            /**
             * Constructs a new Request.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.Request.$Properties);

            /** Request id. */
            id: number;

            /** Request timeoutMs. */
            timeoutMs: number;

            /** Request get. */
            get?: (ringkv.v1.GetRequest.$Properties|null);

            /** Request batchGet. */
            batchGet?: (ringkv.v1.BatchGetRequest.$Properties|null);

            /** Request scan. */
            scan?: (ringkv.v1.ScanRequest.$Properties|null);

            /** Request put. */
            put?: (ringkv.v1.PutRequest.$Properties|null);

            /** Request delete. */
            delete?: (ringkv.v1.DeleteRequest.$Properties|null);

            /** Request increment. */
            increment?: (ringkv.v1.IncrementRequest.$Properties|null);

            /** Request listAppend. */
            listAppend?: (ringkv.v1.ListRequest.$Properties|null);

            /** Request listPrepend. */
            listPrepend?: (ringkv.v1.ListRequest.$Properties|null);

            /** Request listRemove. */
            listRemove?: (ringkv.v1.ListRequest.$Properties|null);

            /** Request batchPut. */
            batchPut?: (ringkv.v1.BatchPutRequest.$Properties|null);

            /** Request transact. */
            transact?: (ringkv.v1.TransactRequest.$Properties|null);

            /** Request begin. */
            begin?: (ringkv.v1.BeginRequest.$Properties|null);

            /** Request commit. */
            commit?: (ringkv.v1.CommitRequest.$Properties|null);

            /** Request resolve. */
            resolve?: (ringkv.v1.ResolveRequest.$Properties|null);

            /** Request conflicts. */
            conflicts?: (ringkv.v1.ConflictsRequest.$Properties|null);

            /** Request history. */
            history?: (ringkv.v1.HistoryRequest.$Properties|null);

            /** Request deleteRange. */
            deleteRange?: (ringkv.v1.DeleteRangeRequest.$Properties|null);

            /** Request watch. */
            watch?: (ringkv.v1.WatchRequest.$Properties|null);

            /** Request listPop. */
            listPop?: (ringkv.v1.ListPopRequest.$Properties|null);

            /** Request listLength. */
            listLength?: (ringkv.v1.GetRequest.$Properties|null);

            /** Request listRange. */
            listRange?: (ringkv.v1.ListRangeRequest.$Properties|null);

            /** Request listWait. */
            listWait?: (ringkv.v1.ListWaitRequest.$Properties|null);

            /** Request reserve. */
            reserve?: (ringkv.v1.ReserveRequest.$Properties|null);

            /** Request renew. */
            renew?: (ringkv.v1.ReservationRequest.$Properties|null);

            /** Request release. */
            release?: (ringkv.v1.ReservationRequest.$Properties|null);

            /** Request trace. */
            trace: boolean;

            /** Request body. */
            body?: ("get"|"batchGet"|"scan"|"put"|"delete"|"increment"|"listAppend"|"listPrepend"|"listRemove"|"batchPut"|"transact"|"begin"|"commit"|"resolve"|"conflicts"|"history"|"deleteRange"|"watch"|"listPop"|"listLength"|"listRange"|"listWait"|"reserve"|"renew"|"release");

            /**
             * Encodes the specified Request message. Does not implicitly {@link ringkv.v1.Request.verify|verify} messages.
             * @param message Request message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.Request.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Request message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.Request & ringkv.v1.Request.$Shape} Request
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.Request & ringkv.v1.Request.$Shape;
        }

        namespace Request {

            /** Properties of a Request. */
            interface $Properties {

                /** Request id */
                id?: (number|null);

                /** Request timeoutMs */
                timeoutMs?: (number|null);

                /** Request get */
                get?: (ringkv.v1.GetRequest.$Properties|null);

                /** Request batchGet */
                batchGet?: (ringkv.v1.BatchGetRequest.$Properties|null);

                /** Request scan */
                scan?: (ringkv.v1.ScanRequest.$Properties|null);

                /** Request put */
                put?: (ringkv.v1.PutRequest.$Properties|null);

                /** Request delete */
                "delete"?: (ringkv.v1.DeleteRequest.$Properties|null);

                /** Request increment */
                increment?: (ringkv.v1.IncrementRequest.$Properties|null);

                /** Request listAppend */
                listAppend?: (ringkv.v1.ListRequest.$Properties|null);

                /** Request listPrepend */
                listPrepend?: (ringkv.v1.ListRequest.$Properties|null);

                /** Request listRemove */
                listRemove?: (ringkv.v1.ListRequest.$Properties|null);

                /** Request batchPut */
                batchPut?: (ringkv.v1.BatchPutRequest.$Properties|null);

                /** Request transact */
                transact?: (ringkv.v1.TransactRequest.$Properties|null);

                /** Request begin */
                begin?: (ringkv.v1.BeginRequest.$Properties|null);

                /** Request commit */
                commit?: (ringkv.v1.CommitRequest.$Properties|null);

                /** Request resolve */
                resolve?: (ringkv.v1.ResolveRequest.$Properties|null);

                /** Request conflicts */
                conflicts?: (ringkv.v1.ConflictsRequest.$Properties|null);

                /** Request history */
                history?: (ringkv.v1.HistoryRequest.$Properties|null);

                /** Request deleteRange */
                deleteRange?: (ringkv.v1.DeleteRangeRequest.$Properties|null);

                /** Request watch */
                watch?: (ringkv.v1.WatchRequest.$Properties|null);

                /** Request listPop */
                listPop?: (ringkv.v1.ListPopRequest.$Properties|null);

                /** Request listLength */
                listLength?: (ringkv.v1.GetRequest.$Properties|null);

                /** Request listRange */
                listRange?: (ringkv.v1.ListRangeRequest.$Properties|null);

                /** Request listWait */
                listWait?: (ringkv.v1.ListWaitRequest.$Properties|null);

                /** Request reserve */
                reserve?: (ringkv.v1.ReserveRequest.$Properties|null);

                /** Request renew */
                renew?: (ringkv.v1.ReservationRequest.$Properties|null);

                /** Request release */
                release?: (ringkv.v1.ReservationRequest.$Properties|null);

                /** Request trace */
                trace?: (boolean|null);

                /** Request body */
                body?: ("get"|"batchGet"|"scan"|"put"|"delete"|"increment"|"listAppend"|"listPrepend"|"listRemove"|"batchPut"|"transact"|"begin"|"commit"|"resolve"|"conflicts"|"history"|"deleteRange"|"watch"|"listPop"|"listLength"|"listRange"|"listWait"|"reserve"|"renew"|"release");

            }

            /** Narrowed shape of a Request. */
            type $Shape = {
              id?: number|null;
              timeoutMs?: number|null;
              get?: ringkv.v1.GetRequest.$Shape|null;
              batchGet?: ringkv.v1.BatchGetRequest.$Shape|null;
              scan?: ringkv.v1.ScanRequest.$Shape|null;
              put?: ringkv.v1.PutRequest.$Shape|null;
              "delete"?: ringkv.v1.DeleteRequest.$Shape|null;
              increment?: ringkv.v1.IncrementRequest.$Shape|null;
              listAppend?: ringkv.v1.ListRequest.$Shape|null;
              listPrepend?: ringkv.v1.ListRequest.$Shape|null;
              listRemove?: ringkv.v1.ListRequest.$Shape|null;
              batchPut?: ringkv.v1.BatchPutRequest.$Shape|null;
              transact?: ringkv.v1.TransactRequest.$Shape|null;
              begin?: ringkv.v1.BeginRequest.$Shape|null;
              commit?: ringkv.v1.CommitRequest.$Shape|null;
              resolve?: ringkv.v1.ResolveRequest.$Shape|null;
              conflicts?: ringkv.v1.ConflictsRequest.$Shape|null;
              history?: ringkv.v1.HistoryRequest.$Shape|null;
              deleteRange?: ringkv.v1.DeleteRangeRequest.$Shape|null;
              watch?: ringkv.v1.WatchRequest.$Shape|null;
              listPop?: ringkv.v1.ListPopRequest.$Shape|null;
              listLength?: ringkv.v1.GetRequest.$Shape|null;
              listRange?: ringkv.v1.ListRangeRequest.$Shape|null;
              listWait?: ringkv.v1.ListWaitRequest.$Shape|null;
              reserve?: ringkv.v1.ReserveRequest.$Shape|null;
              renew?: ringkv.v1.ReservationRequest.$Shape|null;
              release?: ringkv.v1.ReservationRequest.$Shape|null;
              trace?: boolean|null;
            } & (
              ({ body?: undefined; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "get"; get: ringkv.v1.GetRequest.$Shape; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "batchGet"; get?: null; batchGet: ringkv.v1.BatchGetRequest.$Shape; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "scan"; get?: null; batchGet?: null; scan: ringkv.v1.ScanRequest.$Shape; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "put"; get?: null; batchGet?: null; scan?: null; put: ringkv.v1.PutRequest.$Shape; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "delete"; get?: null; batchGet?: null; scan?: null; put?: null; "delete": ringkv.v1.DeleteRequest.$Shape; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "increment"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment: ringkv.v1.IncrementRequest.$Shape; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "listAppend"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend: ringkv.v1.ListRequest.$Shape; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "listPrepend"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend: ringkv.v1.ListRequest.$Shape; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "listRemove"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove: ringkv.v1.ListRequest.$Shape; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "batchPut"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut: ringkv.v1.BatchPutRequest.$Shape; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "transact"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact: ringkv.v1.TransactRequest.$Shape; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "begin"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin: ringkv.v1.BeginRequest.$Shape; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "commit"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit: ringkv.v1.CommitRequest.$Shape; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "resolve"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve: ringkv.v1.ResolveRequest.$Shape; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "conflicts"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts: ringkv.v1.ConflictsRequest.$Shape; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "history"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history: ringkv.v1.HistoryRequest.$Shape; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "deleteRange"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange: ringkv.v1.DeleteRangeRequest.$Shape; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "watch"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch: ringkv.v1.WatchRequest.$Shape; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "listPop"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop: ringkv.v1.ListPopRequest.$Shape; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "listLength"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength: ringkv.v1.GetRequest.$Shape; listRange?: null; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "listRange"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange: ringkv.v1.ListRangeRequest.$Shape; listWait?: null; reserve?: null; renew?: null; release?: null }|{ body?: "listWait"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait: ringkv.v1.ListWaitRequest.$Shape; reserve?: null; renew?: null; release?: null }|{ body?: "reserve"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve: ringkv.v1.ReserveRequest.$Shape; renew?: null; release?: null }|{ body?: "renew"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew: ringkv.v1.ReservationRequest.$Shape; release?: null }|{ body?: "release"; get?: null; batchGet?: null; scan?: null; put?: null; "delete"?: null; increment?: null; listAppend?: null; listPrepend?: null; listRemove?: null; batchPut?: null; transact?: null; begin?: null; commit?: null; resolve?: null; conflicts?: null; history?: null; deleteRange?: null; watch?: null; listPop?: null; listLength?: null; listRange?: null; listWait?: null; reserve?: null; renew?: null; release: ringkv.v1.ReservationRequest.$Shape })
            );
        }

        /**
         * Properties of a ClientFrame.
         * @deprecated Use ringkv.v1.ClientFrame.$Properties instead.
         */
        interface IClientFrame extends ringkv.v1.ClientFrame.$Properties {
        }

        /** Represents a ClientFrame. */
        class ClientFrame {

            /**
             * Constructs a new ClientFrame.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ClientFrame.$Properties);

            /** ClientFrame hello. */
            hello?: (ringkv.v1.Hello.$Properties|null);

            /** ClientFrame requests. */
            requests: ringkv.v1.Request.$Properties[];

            /** ClientFrame renewal. */
            renewal?: (ringkv.v1.Renewal.$Properties|null);

            /**
             * Encodes the specified ClientFrame message. Does not implicitly {@link ringkv.v1.ClientFrame.verify|verify} messages.
             * @param message ClientFrame message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ClientFrame.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ClientFrame message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ClientFrame & ringkv.v1.ClientFrame.$Shape} ClientFrame
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ClientFrame & ringkv.v1.ClientFrame.$Shape;
        }

        namespace ClientFrame {

            /** Properties of a ClientFrame. */
            interface $Properties {

                /** ClientFrame hello */
                hello?: (ringkv.v1.Hello.$Properties|null);

                /** ClientFrame requests */
                requests?: (ringkv.v1.Request.$Properties[]|null);

                /** ClientFrame renewal */
                renewal?: (ringkv.v1.Renewal.$Properties|null);

            }

            /** Shape of a ClientFrame. */
            type $Shape = {
              hello?: ringkv.v1.Hello.$Shape|null;
              requests?: ringkv.v1.Request.$Shape[]|null;
              renewal?: ringkv.v1.Renewal.$Shape|null;
            };
        }

        /**
         * Properties of a Renewal.
         * @deprecated Use ringkv.v1.Renewal.$Properties instead.
         */
        interface IRenewal extends ringkv.v1.Renewal.$Properties {
        }

        /** Represents a Renewal. */
        class Renewal {

            /**
             * Constructs a new Renewal.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.Renewal.$Properties);

            /** Renewal token. */
            token: string;

            /**
             * Encodes the specified Renewal message. Does not implicitly {@link ringkv.v1.Renewal.verify|verify} messages.
             * @param message Renewal message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.Renewal.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Renewal message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.Renewal & ringkv.v1.Renewal.$Shape} Renewal
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.Renewal & ringkv.v1.Renewal.$Shape;
        }

        namespace Renewal {

            /** Properties of a Renewal. */
            interface $Properties {

                /** Renewal token */
                token?: (string|null);

            }

            /** Shape of a Renewal. */
            type $Shape = ringkv.v1.Renewal.$Properties;
        }

        /**
         * Properties of a Response.
         * @deprecated Use ringkv.v1.Response.$Properties instead.
         */
        interface IResponse extends ringkv.v1.Response.$Properties {
        }

        /** Represents a Response. */
        class Response {

            /**
             * Constructs a new Response.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.Response.$Properties);

            /** Response id. */
            id: number;

            /** Response error. */
            error?: (ringkv.v1.Error.$Properties|null);

            /** Response get. */
            get?: (ringkv.v1.GetResponse.$Properties|null);

            /** Response batchGet. */
            batchGet?: (ringkv.v1.BatchGetResponse.$Properties|null);

            /** Response scan. */
            scan?: (ringkv.v1.ScanResponse.$Properties|null);

            /** Response written. */
            written?: (ringkv.v1.WriteResponse.$Properties|null);

            /** Response batchPut. */
            batchPut?: (ringkv.v1.BatchPutResponse.$Properties|null);

            /** Response transact. */
            transact?: (ringkv.v1.TransactResponse.$Properties|null);

            /** Response begin. */
            begin?: (ringkv.v1.BeginResponse.$Properties|null);

            /** Response resolve. */
            resolve?: (ringkv.v1.ResolveResponse.$Properties|null);

            /** Response conflicts. */
            conflicts?: (ringkv.v1.ConflictsResponse.$Properties|null);

            /** Response history. */
            history?: (ringkv.v1.HistoryResponse.$Properties|null);

            /** Response rangeDeleted. */
            rangeDeleted?: (ringkv.v1.DeleteRangeResponse.$Properties|null);

            /** Response watch. */
            watch?: (ringkv.v1.WatchResponse.$Properties|null);

            /** Response listRange. */
            listRange?: (ringkv.v1.ListRangeResponse.$Properties|null);

            /** Response listWait. */
            listWait?: (ringkv.v1.ListWaitResponse.$Properties|null);

            /** Response reserve. */
            reserve?: (ringkv.v1.ReserveResponse.$Properties|null);

            /** Response reservation. */
            reservation?: (ringkv.v1.ReservationResponse.$Properties|null);

            /** Response trace. */
            trace?: (ringkv.v1.Span.$Properties|null);

            /** Response body. */
            body?: ("error"|"get"|"batchGet"|"scan"|"written"|"batchPut"|"transact"|"begin"|"resolve"|"conflicts"|"history"|"rangeDeleted"|"watch"|"listRange"|"listWait"|"reserve"|"reservation");

            /**
             * Encodes the specified Response message. Does not implicitly {@link ringkv.v1.Response.verify|verify} messages.
             * @param message Response message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.Response.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Response message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.Response & ringkv.v1.Response.$Shape} Response
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.Response & ringkv.v1.Response.$Shape;
        }

        namespace Response {

            /** Properties of a Response. */
            interface $Properties {

                /** Response id */
                id?: (number|null);

                /** Response error */
                error?: (ringkv.v1.Error.$Properties|null);

                /** Response get */
                get?: (ringkv.v1.GetResponse.$Properties|null);

                /** Response batchGet */
                batchGet?: (ringkv.v1.BatchGetResponse.$Properties|null);

                /** Response scan */
                scan?: (ringkv.v1.ScanResponse.$Properties|null);

                /** Response written */
                written?: (ringkv.v1.WriteResponse.$Properties|null);

                /** Response batchPut */
                batchPut?: (ringkv.v1.BatchPutResponse.$Properties|null);

                /** Response transact */
                transact?: (ringkv.v1.TransactResponse.$Properties|null);

                /** Response begin */
                begin?: (ringkv.v1.BeginResponse.$Properties|null);

                /** Response resolve */
                resolve?: (ringkv.v1.ResolveResponse.$Properties|null);

                /** Response conflicts */
                conflicts?: (ringkv.v1.ConflictsResponse.$Properties|null);

                /** Response history */
                history?: (ringkv.v1.HistoryResponse.$Properties|null);

                /** Response rangeDeleted */
                rangeDeleted?: (ringkv.v1.DeleteRangeResponse.$Properties|null);

                /** Response watch */
                watch?: (ringkv.v1.WatchResponse.$Properties|null);

                /** Response listRange */
                listRange?: (ringkv.v1.ListRangeResponse.$Properties|null);

                /** Response listWait */
                listWait?: (ringkv.v1.ListWaitResponse.$Properties|null);

                /** Response reserve */
                reserve?: (ringkv.v1.ReserveResponse.$Properties|null);

                /** Response reservation */
                reservation?: (ringkv.v1.ReservationResponse.$Properties|null);

                /** Response trace */
                trace?: (ringkv.v1.Span.$Properties|null);

                /** Response body */
                body?: ("error"|"get"|"batchGet"|"scan"|"written"|"batchPut"|"transact"|"begin"|"resolve"|"conflicts"|"history"|"rangeDeleted"|"watch"|"listRange"|"listWait"|"reserve"|"reservation");

            }

            /** Narrowed shape of a Response. */
            type $Shape = {
              id?: number|null;
              error?: ringkv.v1.Error.$Shape|null;
              get?: ringkv.v1.GetResponse.$Shape|null;
              batchGet?: ringkv.v1.BatchGetResponse.$Shape|null;
              scan?: ringkv.v1.ScanResponse.$Shape|null;
              written?: ringkv.v1.WriteResponse.$Shape|null;
              batchPut?: ringkv.v1.BatchPutResponse.$Shape|null;
              transact?: ringkv.v1.TransactResponse.$Shape|null;
              begin?: ringkv.v1.BeginResponse.$Shape|null;
              resolve?: ringkv.v1.ResolveResponse.$Shape|null;
              conflicts?: ringkv.v1.ConflictsResponse.$Shape|null;
              history?: ringkv.v1.HistoryResponse.$Shape|null;
              rangeDeleted?: ringkv.v1.DeleteRangeResponse.$Shape|null;
              watch?: ringkv.v1.WatchResponse.$Shape|null;
              listRange?: ringkv.v1.ListRangeResponse.$Shape|null;
              listWait?: ringkv.v1.ListWaitResponse.$Shape|null;
              reserve?: ringkv.v1.ReserveResponse.$Shape|null;
              reservation?: ringkv.v1.ReservationResponse.$Shape|null;
              trace?: ringkv.v1.Span.$Shape|null;
            } & (
              ({ body?: undefined; error?: null; get?: null; batchGet?: null; scan?: null; written?: null; batchPut?: null; transact?: null; begin?: null; resolve?: null; conflicts?: null; history?: null; rangeDeleted?: null; watch?: null; listRange?: null; listWait?: null; reserve?: null; reservation?: null }|{ body?: "error"; error: ringkv.v1.Error.$Shape; get?: null; batchGet?: null; scan?: null; written?: null; batchPut?: null; transact?: null; begin?: null; resolve?: null; conflicts?: null; history?: null; rangeDeleted?: null; watch?: null; listRange?: null; listWait?: null; reserve?: null; reservation?: null }|{ body?: "get"; error?: null; get: ringkv.v1.GetResponse.$Shape; batchGet?: null; scan?: null; written?: null; batchPut?: null; transact?: null; begin?: null; resolve?: null; conflicts?: null; history?: null; rangeDeleted?: null; watch?: null; listRange?: null; listWait?: null; reserve?: null; reservation?: null }|{ body?: "batchGet"; error?: null; get?: null; batchGet: ringkv.v1.BatchGetResponse.$Shape; scan?: null; written?: null; batchPut?: null; transact?: null; begin?: null; resolve?: null; conflicts?: null; history?: null; rangeDeleted?: null; watch?: null; listRange?: null; listWait?: null; reserve?: null; reservation?: null }|{ body?: "scan"; error?: null; get?: null; batchGet?: null; scan: ringkv.v1.ScanResponse.$Shape; written?: null; batchPut?: null; transact?: null; begin?: null; resolve?: null; conflicts?: null; history?: null; rangeDeleted?: null; watch?: null; listRange?: null; listWait?: null; reserve?: null; reservation?: null }|{ body?: "written"; error?: null; get?: null; batchGet?: null; scan?: null; written: ringkv.v1.WriteResponse.$Shape; batchPut?: null; transact?: null; begin?: null; resolve?: null; conflicts?: null; history?: null; rangeDeleted?: null; watch?: null; listRange?: null; listWait?: null; reserve?: null; reservation?: null }|{ body?: "batchPut"; error?: null; get?: null; batchGet?: null; scan?: null; written?: null; batchPut: ringkv.v1.BatchPutResponse.$Shape; transact?: null; begin?: null; resolve?: null; conflicts?: null; history?: null; rangeDeleted?: null; watch?: null; listRange?: null; listWait?: null; reserve?: null; reservation?: null }|{ body?: "transact"; error?: null; get?: null; batchGet?: null; scan?: null; written?: null; batchPut?: null; transact: ringkv.v1.TransactResponse.$Shape; begin?: null; resolve?: null; conflicts?: null; history?: null; rangeDeleted?: null; watch?: null; listRange?: null; listWait?: null; reserve?: null; reservation?: null }|{ body?: "begin"; error?: null; get?: null; batchGet?: null; scan?: null; written?: null; batchPut?: null; transact?: null; begin: ringkv.v1.BeginResponse.$Shape; resolve?: null; conflicts?: null; history?: null; rangeDeleted?: null; watch?: null; listRange?: null; listWait?: null; reserve?: null; reservation?: null }|{ body?: "resolve"; error?: null; get?: null; batchGet?: null; scan?: null; written?: null; batchPut?: null; transact?: null; begin?: null; resolve: ringkv.v1.ResolveResponse.$Shape; conflicts?: null; history?: null; rangeDeleted?: null; watch?: null; listRange?: null; listWait?: null; reserve?: null; reservation?: null }|{ body?: "conflicts"; error?: null; get?: null; batchGet?: null; scan?: null; written?: null; batchPut?: null; transact?: null; begin?: null; resolve?: null; conflicts: ringkv.v1.ConflictsResponse.$Shape; history?: null; rangeDeleted?: null; watch?: null; listRange?: null; listWait?: null; reserve?: null; reservation?: null }|{ body?: "history"; error?: null; get?: null; batchGet?: null; scan?: null; written?: null; batchPut?: null; transact?: null; begin?: null; resolve?: null; conflicts?: null; history: ringkv.v1.HistoryResponse.$Shape; rangeDeleted?: null; watch?: null; listRange?: null; listWait?: null; reserve?: null; reservation?: null }|{ body?: "rangeDeleted"; error?: null; get?: null; batchGet?: null; scan?: null; written?: null; batchPut?: null; transact?: null; begin?: null; resolve?: null; conflicts?: null; history?: null; rangeDeleted: ringkv.v1.DeleteRangeResponse.$Shape; watch?: null; listRange?: null; listWait?: null; reserve?: null; reservation?: null }|{ body?: "watch"; error?: null; get?: null; batchGet?: null; scan?: null; written?: null; batchPut?: null; transact?: null; begin?: null; resolve?: null; conflicts?: null; history?: null; rangeDeleted?: null; watch: ringkv.v1.WatchResponse.$Shape; listRange?: null; listWait?: null; reserve?: null; reservation?: null }|{ body?: "listRange"; error?: null; get?: null; batchGet?: null; scan?: null; written?: null; batchPut?: null; transact?: null; begin?: null; resolve?: null; conflicts?: null; history?: null; rangeDeleted?: null; watch?: null; listRange: ringkv.v1.ListRangeResponse.$Shape; listWait?: null; reserve?: null; reservation?: null }|{ body?: "listWait"; error?: null; get?: null; batchGet?: null; scan?: null; written?: null; batchPut?: null; transact?: null; begin?: null; resolve?: null; conflicts?: null; history?: null; rangeDeleted?: null; watch?: null; listRange?: null; listWait: ringkv.v1.ListWaitResponse.$Shape; reserve?: null; reservation?: null }|{ body?: "reserve"; error?: null; get?: null; batchGet?: null; scan?: null; written?: null; batchPut?: null; transact?: null; begin?: null; resolve?: null; conflicts?: null; history?: null; rangeDeleted?: null; watch?: null; listRange?: null; listWait?: null; reserve: ringkv.v1.ReserveResponse.$Shape; reservation?: null }|{ body?: "reservation"; error?: null; get?: null; batchGet?: null; scan?: null; written?: null; batchPut?: null; transact?: null; begin?: null; resolve?: null; conflicts?: null; history?: null; rangeDeleted?: null; watch?: null; listRange?: null; listWait?: null; reserve?: null; reservation: ringkv.v1.ReservationResponse.$Shape })
            );
        }

        /**
         * Properties of a Span.
         * @deprecated Use ringkv.v1.Span.$Properties instead.
         */
        interface ISpan extends ringkv.v1.Span.$Properties {
        }

        /** Represents a Span. */
        class Span {

            /**
             * Constructs a new Span.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.Span.$Properties);

            /** Span name. */
            name: string;

            /** Span node. */
            node: number;

            /** Span shard. */
            shard: number;

            /** Span startMs. */
            startMs: number;

            /** Span durationMs. */
            durationMs: number;

            /** Span note. */
            note: string;

            /** Span children. */
            children: ringkv.v1.Span.$Properties[];

            /**
             * Encodes the specified Span message. Does not implicitly {@link ringkv.v1.Span.verify|verify} messages.
             * @param message Span message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.Span.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Span message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.Span & ringkv.v1.Span.$Shape} Span
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.Span & ringkv.v1.Span.$Shape;
        }

        namespace Span {

            /** Properties of a Span. */
            interface $Properties {

                /** Span name */
                name?: (string|null);

                /** Span node */
                node?: (number|null);

                /** Span shard */
                shard?: (number|null);

                /** Span startMs */
                startMs?: (number|null);

                /** Span durationMs */
                durationMs?: (number|null);

                /** Span note */
                note?: (string|null);

                /** Span children */
                children?: (ringkv.v1.Span.$Properties[]|null);

            }

            /** Shape of a Span. */
            type $Shape = ringkv.v1.Span.$Properties;
        }

        /**
         * Properties of a PartitionRule.
         * @deprecated Use ringkv.v1.PartitionRule.$Properties instead.
         */
        interface IPartitionRule extends ringkv.v1.PartitionRule.$Properties {
        }

        /** Represents a PartitionRule. */
        class PartitionRule {

            /**
             * Constructs a new PartitionRule.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.PartitionRule.$Properties);

            /** PartitionRule kind. */
            kind: ringkv.v1.PartitionRule.Kind;

            /** PartitionRule parts. */
            parts: number;

            /** PartitionRule separator. */
            separator: string;

            /**
             * Encodes the specified PartitionRule message. Does not implicitly {@link ringkv.v1.PartitionRule.verify|verify} messages.
             * @param message PartitionRule message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.PartitionRule.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PartitionRule message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.PartitionRule & ringkv.v1.PartitionRule.$Shape} PartitionRule
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.PartitionRule & ringkv.v1.PartitionRule.$Shape;
        }

        namespace PartitionRule {

            /** Properties of a PartitionRule. */
            interface $Properties {

                /** PartitionRule kind */
                kind?: (ringkv.v1.PartitionRule.Kind|null);

                /** PartitionRule parts */
                parts?: (number|null);

                /** PartitionRule separator */
                separator?: (string|null);

            }

            /** Shape of a PartitionRule. */
            type $Shape = ringkv.v1.PartitionRule.$Properties;

            /** Kind enum. */
            enum Kind {

                /** KIND_KEY value */
                KIND_KEY = 0,

                /** KIND_FIRST value */
                KIND_FIRST = 1,

                /** KIND_ALL value */
                KIND_ALL = 2
            }
        }

        /**
         * Properties of a RouteKeyspace.
         * @deprecated Use ringkv.v1.RouteKeyspace.$Properties instead.
         */
        interface IRouteKeyspace extends ringkv.v1.RouteKeyspace.$Properties {
        }

        /** Represents a RouteKeyspace. */
        class RouteKeyspace {

            /**
             * Constructs a new RouteKeyspace.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RouteKeyspace.$Properties);

            /** RouteKeyspace id. */
            id: number;

            /** RouteKeyspace name. */
            name: string;

            /** RouteKeyspace partition. */
            partition?: (ringkv.v1.PartitionRule.$Properties|null);

            /**
             * Encodes the specified RouteKeyspace message. Does not implicitly {@link ringkv.v1.RouteKeyspace.verify|verify} messages.
             * @param message RouteKeyspace message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RouteKeyspace.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RouteKeyspace message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RouteKeyspace & ringkv.v1.RouteKeyspace.$Shape} RouteKeyspace
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RouteKeyspace & ringkv.v1.RouteKeyspace.$Shape;
        }

        namespace RouteKeyspace {

            /** Properties of a RouteKeyspace. */
            interface $Properties {

                /** RouteKeyspace id */
                id?: (number|null);

                /** RouteKeyspace name */
                name?: (string|null);

                /** RouteKeyspace partition */
                partition?: (ringkv.v1.PartitionRule.$Properties|null);

            }

            /** Shape of a RouteKeyspace. */
            type $Shape = ringkv.v1.RouteKeyspace.$Properties;
        }

        /**
         * Properties of a RouteNode.
         * @deprecated Use ringkv.v1.RouteNode.$Properties instead.
         */
        interface IRouteNode extends ringkv.v1.RouteNode.$Properties {
        }

        /** Represents a RouteNode. */
        class RouteNode {

            /**
             * Constructs a new RouteNode.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RouteNode.$Properties);

            /** RouteNode id. */
            id: number;

            /** RouteNode address. */
            address: string;

            /**
             * Encodes the specified RouteNode message. Does not implicitly {@link ringkv.v1.RouteNode.verify|verify} messages.
             * @param message RouteNode message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RouteNode.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RouteNode message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RouteNode & ringkv.v1.RouteNode.$Shape} RouteNode
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RouteNode & ringkv.v1.RouteNode.$Shape;
        }

        namespace RouteNode {

            /** Properties of a RouteNode. */
            interface $Properties {

                /** RouteNode id */
                id?: (number|null);

                /** RouteNode address */
                address?: (string|null);

            }

            /** Shape of a RouteNode. */
            type $Shape = ringkv.v1.RouteNode.$Properties;
        }

        /**
         * Properties of a RouteShard.
         * @deprecated Use ringkv.v1.RouteShard.$Properties instead.
         */
        interface IRouteShard extends ringkv.v1.RouteShard.$Properties {
        }

        /** Represents a RouteShard. */
        class RouteShard {

            /**
             * Constructs a new RouteShard.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RouteShard.$Properties);

            /** RouteShard shard. */
            shard: number;

            /** RouteShard start. */
            start: number;

            /** RouteShard end. */
            end: number;

            /** RouteShard leader. */
            leader: number;

            /** RouteShard replicas. */
            replicas: number[];

            /** RouteShard leaderTerm. */
            leaderTerm: number;

            /**
             * Encodes the specified RouteShard message. Does not implicitly {@link ringkv.v1.RouteShard.verify|verify} messages.
             * @param message RouteShard message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RouteShard.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RouteShard message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RouteShard & ringkv.v1.RouteShard.$Shape} RouteShard
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RouteShard & ringkv.v1.RouteShard.$Shape;
        }

        namespace RouteShard {

            /** Properties of a RouteShard. */
            interface $Properties {

                /** RouteShard shard */
                shard?: (number|null);

                /** RouteShard start */
                start?: (number|null);

                /** RouteShard end */
                end?: (number|null);

                /** RouteShard leader */
                leader?: (number|null);

                /** RouteShard replicas */
                replicas?: (number[]|null);

                /** RouteShard leaderTerm */
                leaderTerm?: (number|null);

            }

            /** Shape of a RouteShard. */
            type $Shape = ringkv.v1.RouteShard.$Properties;
        }

        /**
         * Properties of a Routes.
         * @deprecated Use ringkv.v1.Routes.$Properties instead.
         */
        interface IRoutes extends ringkv.v1.Routes.$Properties {
        }

        /** Represents a Routes. */
        class Routes {

            /**
             * Constructs a new Routes.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.Routes.$Properties);

            /** Routes full. */
            full: boolean;

            /** Routes nodes. */
            nodes: ringkv.v1.RouteNode.$Properties[];

            /** Routes shards. */
            shards: ringkv.v1.RouteShard.$Properties[];

            /** Routes keyspaces. */
            keyspaces: ringkv.v1.RouteKeyspace.$Properties[];

            /**
             * Encodes the specified Routes message. Does not implicitly {@link ringkv.v1.Routes.verify|verify} messages.
             * @param message Routes message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.Routes.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Routes message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.Routes & ringkv.v1.Routes.$Shape} Routes
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.Routes & ringkv.v1.Routes.$Shape;
        }

        namespace Routes {

            /** Properties of a Routes. */
            interface $Properties {

                /** Routes full */
                full?: (boolean|null);

                /** Routes nodes */
                nodes?: (ringkv.v1.RouteNode.$Properties[]|null);

                /** Routes shards */
                shards?: (ringkv.v1.RouteShard.$Properties[]|null);

                /** Routes keyspaces */
                keyspaces?: (ringkv.v1.RouteKeyspace.$Properties[]|null);

            }

            /** Shape of a Routes. */
            type $Shape = ringkv.v1.Routes.$Properties;
        }

        /**
         * Properties of a ServerFrame.
         * @deprecated Use ringkv.v1.ServerFrame.$Properties instead.
         */
        interface IServerFrame extends ringkv.v1.ServerFrame.$Properties {
        }

        /** Represents a ServerFrame. */
        class ServerFrame {

            /**
             * Constructs a new ServerFrame.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ServerFrame.$Properties);

            /** ServerFrame responses. */
            responses: ringkv.v1.Response.$Properties[];

            /** ServerFrame clock. */
            clock: number;

            /** ServerFrame routes. */
            routes?: (ringkv.v1.Routes.$Properties|null);

            /** ServerFrame leaving. */
            leaving: boolean;

            /** ServerFrame cutOff. */
            cutOff: boolean;

            /**
             * Encodes the specified ServerFrame message. Does not implicitly {@link ringkv.v1.ServerFrame.verify|verify} messages.
             * @param message ServerFrame message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ServerFrame.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ServerFrame message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ServerFrame & ringkv.v1.ServerFrame.$Shape} ServerFrame
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ServerFrame & ringkv.v1.ServerFrame.$Shape;
        }

        namespace ServerFrame {

            /** Properties of a ServerFrame. */
            interface $Properties {

                /** ServerFrame responses */
                responses?: (ringkv.v1.Response.$Properties[]|null);

                /** ServerFrame clock */
                clock?: (number|null);

                /** ServerFrame routes */
                routes?: (ringkv.v1.Routes.$Properties|null);

                /** ServerFrame leaving */
                leaving?: (boolean|null);

                /** ServerFrame cutOff */
                cutOff?: (boolean|null);

            }

            /** Shape of a ServerFrame. */
            type $Shape = {
              responses?: ringkv.v1.Response.$Shape[]|null;
              clock?: number|null;
              routes?: ringkv.v1.Routes.$Shape|null;
              leaving?: boolean|null;
              cutOff?: boolean|null;
            };
        }

        /**
         * Properties of a MissingNode.
         * @deprecated Use ringkv.v1.MissingNode.$Properties instead.
         */
        interface IMissingNode extends ringkv.v1.MissingNode.$Properties {
        }

        /** Represents a MissingNode. */
        class MissingNode {

            /**
             * Constructs a new MissingNode.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.MissingNode.$Properties);

            /** MissingNode node. */
            node: number;

            /** MissingNode reason. */
            reason: string;

            /**
             * Encodes the specified MissingNode message. Does not implicitly {@link ringkv.v1.MissingNode.verify|verify} messages.
             * @param message MissingNode message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.MissingNode.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a MissingNode message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.MissingNode & ringkv.v1.MissingNode.$Shape} MissingNode
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.MissingNode & ringkv.v1.MissingNode.$Shape;
        }

        namespace MissingNode {

            /** Properties of a MissingNode. */
            interface $Properties {

                /** MissingNode node */
                node?: (number|null);

                /** MissingNode reason */
                reason?: (string|null);

            }

            /** Shape of a MissingNode. */
            type $Shape = ringkv.v1.MissingNode.$Properties;
        }

        /**
         * Properties of an ObservedKey.
         * @deprecated Use ringkv.v1.ObservedKey.$Properties instead.
         */
        interface IObservedKey extends ringkv.v1.ObservedKey.$Properties {
        }

        /** Represents an ObservedKey. */
        class ObservedKey {

            /**
             * Constructs a new ObservedKey.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ObservedKey.$Properties);

            /** ObservedKey keyspace. */
            keyspace: string;

            /** ObservedKey key. */
            key: Uint8Array;

            /** ObservedKey hidden. */
            hidden: boolean;

            /**
             * Encodes the specified ObservedKey message. Does not implicitly {@link ringkv.v1.ObservedKey.verify|verify} messages.
             * @param message ObservedKey message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ObservedKey.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ObservedKey message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ObservedKey & ringkv.v1.ObservedKey.$Shape} ObservedKey
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ObservedKey & ringkv.v1.ObservedKey.$Shape;
        }

        namespace ObservedKey {

            /** Properties of an ObservedKey. */
            interface $Properties {

                /** ObservedKey keyspace */
                keyspace?: (string|null);

                /** ObservedKey key */
                key?: (Uint8Array|null);

                /** ObservedKey hidden */
                hidden?: (boolean|null);

            }

            /** Shape of an ObservedKey. */
            type $Shape = ringkv.v1.ObservedKey.$Properties;
        }

        /**
         * Properties of a ListNodeMetricsRequest.
         * @deprecated Use ringkv.v1.ListNodeMetricsRequest.$Properties instead.
         */
        interface IListNodeMetricsRequest extends ringkv.v1.ListNodeMetricsRequest.$Properties {
        }

        /** Represents a ListNodeMetricsRequest. */
        class ListNodeMetricsRequest {

            /**
             * Constructs a new ListNodeMetricsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListNodeMetricsRequest.$Properties);

            /** ListNodeMetricsRequest nodes. */
            nodes: number[];

            /**
             * Encodes the specified ListNodeMetricsRequest message. Does not implicitly {@link ringkv.v1.ListNodeMetricsRequest.verify|verify} messages.
             * @param message ListNodeMetricsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListNodeMetricsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListNodeMetricsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListNodeMetricsRequest & ringkv.v1.ListNodeMetricsRequest.$Shape} ListNodeMetricsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListNodeMetricsRequest & ringkv.v1.ListNodeMetricsRequest.$Shape;
        }

        namespace ListNodeMetricsRequest {

            /** Properties of a ListNodeMetricsRequest. */
            interface $Properties {

                /** ListNodeMetricsRequest nodes */
                nodes?: (number[]|null);

            }

            /** Shape of a ListNodeMetricsRequest. */
            type $Shape = ringkv.v1.ListNodeMetricsRequest.$Properties;
        }

        /**
         * Properties of a NodeMetrics.
         * @deprecated Use ringkv.v1.NodeMetrics.$Properties instead.
         */
        interface INodeMetrics extends ringkv.v1.NodeMetrics.$Properties {
        }

        /** Represents a NodeMetrics. */
        class NodeMetrics {

            /**
             * Constructs a new NodeMetrics.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.NodeMetrics.$Properties);

            /** NodeMetrics node. */
            node: number;

            /** NodeMetrics values. */
            values: { [k: string]: number };

            /**
             * Encodes the specified NodeMetrics message. Does not implicitly {@link ringkv.v1.NodeMetrics.verify|verify} messages.
             * @param message NodeMetrics message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.NodeMetrics.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a NodeMetrics message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.NodeMetrics & ringkv.v1.NodeMetrics.$Shape} NodeMetrics
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.NodeMetrics & ringkv.v1.NodeMetrics.$Shape;
        }

        namespace NodeMetrics {

            /** Properties of a NodeMetrics. */
            interface $Properties {

                /** NodeMetrics node */
                node?: (number|null);

                /** NodeMetrics values */
                values?: ({ [k: string]: number }|null);

            }

            /** Shape of a NodeMetrics. */
            type $Shape = ringkv.v1.NodeMetrics.$Properties;
        }

        /**
         * Properties of a ListNodeMetricsResponse.
         * @deprecated Use ringkv.v1.ListNodeMetricsResponse.$Properties instead.
         */
        interface IListNodeMetricsResponse extends ringkv.v1.ListNodeMetricsResponse.$Properties {
        }

        /** Represents a ListNodeMetricsResponse. */
        class ListNodeMetricsResponse {

            /**
             * Constructs a new ListNodeMetricsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListNodeMetricsResponse.$Properties);

            /** ListNodeMetricsResponse nodes. */
            nodes: ringkv.v1.NodeMetrics.$Properties[];

            /** ListNodeMetricsResponse missing. */
            missing: ringkv.v1.MissingNode.$Properties[];

            /**
             * Encodes the specified ListNodeMetricsResponse message. Does not implicitly {@link ringkv.v1.ListNodeMetricsResponse.verify|verify} messages.
             * @param message ListNodeMetricsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListNodeMetricsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListNodeMetricsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListNodeMetricsResponse & ringkv.v1.ListNodeMetricsResponse.$Shape} ListNodeMetricsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListNodeMetricsResponse & ringkv.v1.ListNodeMetricsResponse.$Shape;
        }

        namespace ListNodeMetricsResponse {

            /** Properties of a ListNodeMetricsResponse. */
            interface $Properties {

                /** ListNodeMetricsResponse nodes */
                nodes?: (ringkv.v1.NodeMetrics.$Properties[]|null);

                /** ListNodeMetricsResponse missing */
                missing?: (ringkv.v1.MissingNode.$Properties[]|null);

            }

            /** Shape of a ListNodeMetricsResponse. */
            type $Shape = ringkv.v1.ListNodeMetricsResponse.$Properties;
        }

        /**
         * Properties of a ShowHistoryRequest.
         * @deprecated Use ringkv.v1.ShowHistoryRequest.$Properties instead.
         */
        interface IShowHistoryRequest extends ringkv.v1.ShowHistoryRequest.$Properties {
        }

        /** Represents a ShowHistoryRequest. */
        class ShowHistoryRequest {

            /**
             * Constructs a new ShowHistoryRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ShowHistoryRequest.$Properties);

            /** ShowHistoryRequest nodes. */
            nodes: number[];

            /** ShowHistoryRequest names. */
            names: string[];

            /** ShowHistoryRequest seconds. */
            seconds: number;

            /**
             * Encodes the specified ShowHistoryRequest message. Does not implicitly {@link ringkv.v1.ShowHistoryRequest.verify|verify} messages.
             * @param message ShowHistoryRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ShowHistoryRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShowHistoryRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ShowHistoryRequest & ringkv.v1.ShowHistoryRequest.$Shape} ShowHistoryRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ShowHistoryRequest & ringkv.v1.ShowHistoryRequest.$Shape;
        }

        namespace ShowHistoryRequest {

            /** Properties of a ShowHistoryRequest. */
            interface $Properties {

                /** ShowHistoryRequest nodes */
                nodes?: (number[]|null);

                /** ShowHistoryRequest names */
                names?: (string[]|null);

                /** ShowHistoryRequest seconds */
                seconds?: (number|null);

            }

            /** Shape of a ShowHistoryRequest. */
            type $Shape = ringkv.v1.ShowHistoryRequest.$Properties;
        }

        /**
         * Properties of a MetricSeries.
         * @deprecated Use ringkv.v1.MetricSeries.$Properties instead.
         */
        interface IMetricSeries extends ringkv.v1.MetricSeries.$Properties {
        }

        /** Represents a MetricSeries. */
        class MetricSeries {

            /**
             * Constructs a new MetricSeries.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.MetricSeries.$Properties);

            /** MetricSeries name. */
            name: string;

            /** MetricSeries values. */
            values: number[];

            /**
             * Encodes the specified MetricSeries message. Does not implicitly {@link ringkv.v1.MetricSeries.verify|verify} messages.
             * @param message MetricSeries message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.MetricSeries.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a MetricSeries message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.MetricSeries & ringkv.v1.MetricSeries.$Shape} MetricSeries
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.MetricSeries & ringkv.v1.MetricSeries.$Shape;
        }

        namespace MetricSeries {

            /** Properties of a MetricSeries. */
            interface $Properties {

                /** MetricSeries name */
                name?: (string|null);

                /** MetricSeries values */
                values?: (number[]|null);

            }

            /** Shape of a MetricSeries. */
            type $Shape = ringkv.v1.MetricSeries.$Properties;
        }

        /**
         * Properties of a ShowHistoryResponse.
         * @deprecated Use ringkv.v1.ShowHistoryResponse.$Properties instead.
         */
        interface IShowHistoryResponse extends ringkv.v1.ShowHistoryResponse.$Properties {
        }

        /** Represents a ShowHistoryResponse. */
        class ShowHistoryResponse {

            /**
             * Constructs a new ShowHistoryResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ShowHistoryResponse.$Properties);

            /** ShowHistoryResponse start. */
            start: number;

            /** ShowHistoryResponse stepMs. */
            stepMs: number;

            /** ShowHistoryResponse series. */
            series: ringkv.v1.MetricSeries.$Properties[];

            /** ShowHistoryResponse missing. */
            missing: ringkv.v1.MissingNode.$Properties[];

            /**
             * Encodes the specified ShowHistoryResponse message. Does not implicitly {@link ringkv.v1.ShowHistoryResponse.verify|verify} messages.
             * @param message ShowHistoryResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ShowHistoryResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShowHistoryResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ShowHistoryResponse & ringkv.v1.ShowHistoryResponse.$Shape} ShowHistoryResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ShowHistoryResponse & ringkv.v1.ShowHistoryResponse.$Shape;
        }

        namespace ShowHistoryResponse {

            /** Properties of a ShowHistoryResponse. */
            interface $Properties {

                /** ShowHistoryResponse start */
                start?: (number|null);

                /** ShowHistoryResponse stepMs */
                stepMs?: (number|null);

                /** ShowHistoryResponse series */
                series?: (ringkv.v1.MetricSeries.$Properties[]|null);

                /** ShowHistoryResponse missing */
                missing?: (ringkv.v1.MissingNode.$Properties[]|null);

            }

            /** Shape of a ShowHistoryResponse. */
            type $Shape = ringkv.v1.ShowHistoryResponse.$Properties;
        }

        /**
         * Properties of a ListSlowRequestsRequest.
         * @deprecated Use ringkv.v1.ListSlowRequestsRequest.$Properties instead.
         */
        interface IListSlowRequestsRequest extends ringkv.v1.ListSlowRequestsRequest.$Properties {
        }

        /** Represents a ListSlowRequestsRequest. */
        class ListSlowRequestsRequest {

            /**
             * Constructs a new ListSlowRequestsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListSlowRequestsRequest.$Properties);

            /** ListSlowRequestsRequest nodes. */
            nodes: number[];

            /** ListSlowRequestsRequest limit. */
            limit: number;

            /** ListSlowRequestsRequest hideKeys. */
            hideKeys: boolean;

            /**
             * Encodes the specified ListSlowRequestsRequest message. Does not implicitly {@link ringkv.v1.ListSlowRequestsRequest.verify|verify} messages.
             * @param message ListSlowRequestsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListSlowRequestsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListSlowRequestsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListSlowRequestsRequest & ringkv.v1.ListSlowRequestsRequest.$Shape} ListSlowRequestsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListSlowRequestsRequest & ringkv.v1.ListSlowRequestsRequest.$Shape;
        }

        namespace ListSlowRequestsRequest {

            /** Properties of a ListSlowRequestsRequest. */
            interface $Properties {

                /** ListSlowRequestsRequest nodes */
                nodes?: (number[]|null);

                /** ListSlowRequestsRequest limit */
                limit?: (number|null);

                /** ListSlowRequestsRequest hideKeys */
                hideKeys?: (boolean|null);

            }

            /** Shape of a ListSlowRequestsRequest. */
            type $Shape = ringkv.v1.ListSlowRequestsRequest.$Properties;
        }

        /**
         * Properties of a StageTime.
         * @deprecated Use ringkv.v1.StageTime.$Properties instead.
         */
        interface IStageTime extends ringkv.v1.StageTime.$Properties {
        }

        /** Represents a StageTime. */
        class StageTime {

            /**
             * Constructs a new StageTime.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.StageTime.$Properties);

            /** StageTime name. */
            name: string;

            /** StageTime ms. */
            ms: number;

            /**
             * Encodes the specified StageTime message. Does not implicitly {@link ringkv.v1.StageTime.verify|verify} messages.
             * @param message StageTime message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.StageTime.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a StageTime message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.StageTime & ringkv.v1.StageTime.$Shape} StageTime
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.StageTime & ringkv.v1.StageTime.$Shape;
        }

        namespace StageTime {

            /** Properties of a StageTime. */
            interface $Properties {

                /** StageTime name */
                name?: (string|null);

                /** StageTime ms */
                ms?: (number|null);

            }

            /** Shape of a StageTime. */
            type $Shape = ringkv.v1.StageTime.$Properties;
        }

        /**
         * Properties of a SlowRequestInfo.
         * @deprecated Use ringkv.v1.SlowRequestInfo.$Properties instead.
         */
        interface ISlowRequestInfo extends ringkv.v1.SlowRequestInfo.$Properties {
        }

        /** Represents a SlowRequestInfo. */
        class SlowRequestInfo {

            /**
             * Constructs a new SlowRequestInfo.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.SlowRequestInfo.$Properties);

            /** SlowRequestInfo at. */
            at: number;

            /** SlowRequestInfo node. */
            node: number;

            /** SlowRequestInfo kind. */
            kind: string;

            /** SlowRequestInfo code. */
            code: string;

            /** SlowRequestInfo totalMs. */
            totalMs: number;

            /** SlowRequestInfo stages. */
            stages: ringkv.v1.StageTime.$Properties[];

            /** SlowRequestInfo shard. */
            shard: number;

            /** SlowRequestInfo key. */
            key?: (ringkv.v1.ObservedKey.$Properties|null);

            /** SlowRequestInfo leader. */
            leader: number;

            /**
             * Encodes the specified SlowRequestInfo message. Does not implicitly {@link ringkv.v1.SlowRequestInfo.verify|verify} messages.
             * @param message SlowRequestInfo message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.SlowRequestInfo.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SlowRequestInfo message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.SlowRequestInfo & ringkv.v1.SlowRequestInfo.$Shape} SlowRequestInfo
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.SlowRequestInfo & ringkv.v1.SlowRequestInfo.$Shape;
        }

        namespace SlowRequestInfo {

            /** Properties of a SlowRequestInfo. */
            interface $Properties {

                /** SlowRequestInfo at */
                at?: (number|null);

                /** SlowRequestInfo node */
                node?: (number|null);

                /** SlowRequestInfo kind */
                kind?: (string|null);

                /** SlowRequestInfo code */
                code?: (string|null);

                /** SlowRequestInfo totalMs */
                totalMs?: (number|null);

                /** SlowRequestInfo stages */
                stages?: (ringkv.v1.StageTime.$Properties[]|null);

                /** SlowRequestInfo shard */
                shard?: (number|null);

                /** SlowRequestInfo key */
                key?: (ringkv.v1.ObservedKey.$Properties|null);

                /** SlowRequestInfo leader */
                leader?: (number|null);

            }

            /** Shape of a SlowRequestInfo. */
            type $Shape = ringkv.v1.SlowRequestInfo.$Properties;
        }

        /**
         * Properties of a ListSlowRequestsResponse.
         * @deprecated Use ringkv.v1.ListSlowRequestsResponse.$Properties instead.
         */
        interface IListSlowRequestsResponse extends ringkv.v1.ListSlowRequestsResponse.$Properties {
        }

        /** Represents a ListSlowRequestsResponse. */
        class ListSlowRequestsResponse {

            /**
             * Constructs a new ListSlowRequestsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListSlowRequestsResponse.$Properties);

            /** ListSlowRequestsResponse requests. */
            requests: ringkv.v1.SlowRequestInfo.$Properties[];

            /** ListSlowRequestsResponse missing. */
            missing: ringkv.v1.MissingNode.$Properties[];

            /**
             * Encodes the specified ListSlowRequestsResponse message. Does not implicitly {@link ringkv.v1.ListSlowRequestsResponse.verify|verify} messages.
             * @param message ListSlowRequestsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListSlowRequestsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListSlowRequestsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListSlowRequestsResponse & ringkv.v1.ListSlowRequestsResponse.$Shape} ListSlowRequestsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListSlowRequestsResponse & ringkv.v1.ListSlowRequestsResponse.$Shape;
        }

        namespace ListSlowRequestsResponse {

            /** Properties of a ListSlowRequestsResponse. */
            interface $Properties {

                /** ListSlowRequestsResponse requests */
                requests?: (ringkv.v1.SlowRequestInfo.$Properties[]|null);

                /** ListSlowRequestsResponse missing */
                missing?: (ringkv.v1.MissingNode.$Properties[]|null);

            }

            /** Shape of a ListSlowRequestsResponse. */
            type $Shape = ringkv.v1.ListSlowRequestsResponse.$Properties;
        }

        /**
         * Properties of a ListHotKeysRequest.
         * @deprecated Use ringkv.v1.ListHotKeysRequest.$Properties instead.
         */
        interface IListHotKeysRequest extends ringkv.v1.ListHotKeysRequest.$Properties {
        }

        /** Represents a ListHotKeysRequest. */
        class ListHotKeysRequest {

            /**
             * Constructs a new ListHotKeysRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListHotKeysRequest.$Properties);

            /** ListHotKeysRequest order. */
            order: string;

            /** ListHotKeysRequest limit. */
            limit: number;

            /** ListHotKeysRequest hideKeys. */
            hideKeys: boolean;

            /**
             * Encodes the specified ListHotKeysRequest message. Does not implicitly {@link ringkv.v1.ListHotKeysRequest.verify|verify} messages.
             * @param message ListHotKeysRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListHotKeysRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListHotKeysRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListHotKeysRequest & ringkv.v1.ListHotKeysRequest.$Shape} ListHotKeysRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListHotKeysRequest & ringkv.v1.ListHotKeysRequest.$Shape;
        }

        namespace ListHotKeysRequest {

            /** Properties of a ListHotKeysRequest. */
            interface $Properties {

                /** ListHotKeysRequest order */
                order?: (string|null);

                /** ListHotKeysRequest limit */
                limit?: (number|null);

                /** ListHotKeysRequest hideKeys */
                hideKeys?: (boolean|null);

            }

            /** Shape of a ListHotKeysRequest. */
            type $Shape = ringkv.v1.ListHotKeysRequest.$Properties;
        }

        /**
         * Properties of a HotSpot.
         * @deprecated Use ringkv.v1.HotSpot.$Properties instead.
         */
        interface IHotSpot extends ringkv.v1.HotSpot.$Properties {
        }

        /** Represents a HotSpot. */
        class HotSpot {

            /**
             * Constructs a new HotSpot.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.HotSpot.$Properties);

            /** HotSpot shard. */
            shard: number;

            /** HotSpot node. */
            node: number;

            /** HotSpot key. */
            key?: (ringkv.v1.ObservedKey.$Properties|null);

            /** HotSpot requests. */
            requests: number;

            /** HotSpot lockWaits. */
            lockWaits: number;

            /** HotSpot conflicts. */
            conflicts: number;

            /**
             * Encodes the specified HotSpot message. Does not implicitly {@link ringkv.v1.HotSpot.verify|verify} messages.
             * @param message HotSpot message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.HotSpot.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a HotSpot message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.HotSpot & ringkv.v1.HotSpot.$Shape} HotSpot
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.HotSpot & ringkv.v1.HotSpot.$Shape;
        }

        namespace HotSpot {

            /** Properties of a HotSpot. */
            interface $Properties {

                /** HotSpot shard */
                shard?: (number|null);

                /** HotSpot node */
                node?: (number|null);

                /** HotSpot key */
                key?: (ringkv.v1.ObservedKey.$Properties|null);

                /** HotSpot requests */
                requests?: (number|null);

                /** HotSpot lockWaits */
                lockWaits?: (number|null);

                /** HotSpot conflicts */
                conflicts?: (number|null);

            }

            /** Shape of a HotSpot. */
            type $Shape = ringkv.v1.HotSpot.$Properties;
        }

        /**
         * Properties of a ListHotKeysResponse.
         * @deprecated Use ringkv.v1.ListHotKeysResponse.$Properties instead.
         */
        interface IListHotKeysResponse extends ringkv.v1.ListHotKeysResponse.$Properties {
        }

        /** Represents a ListHotKeysResponse. */
        class ListHotKeysResponse {

            /**
             * Constructs a new ListHotKeysResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListHotKeysResponse.$Properties);

            /** ListHotKeysResponse keys. */
            keys: ringkv.v1.HotSpot.$Properties[];

            /** ListHotKeysResponse shards. */
            shards: ringkv.v1.HotSpot.$Properties[];

            /** ListHotKeysResponse requests. */
            requests: number;

            /** ListHotKeysResponse missing. */
            missing: ringkv.v1.MissingNode.$Properties[];

            /**
             * Encodes the specified ListHotKeysResponse message. Does not implicitly {@link ringkv.v1.ListHotKeysResponse.verify|verify} messages.
             * @param message ListHotKeysResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListHotKeysResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListHotKeysResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListHotKeysResponse & ringkv.v1.ListHotKeysResponse.$Shape} ListHotKeysResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListHotKeysResponse & ringkv.v1.ListHotKeysResponse.$Shape;
        }

        namespace ListHotKeysResponse {

            /** Properties of a ListHotKeysResponse. */
            interface $Properties {

                /** ListHotKeysResponse keys */
                keys?: (ringkv.v1.HotSpot.$Properties[]|null);

                /** ListHotKeysResponse shards */
                shards?: (ringkv.v1.HotSpot.$Properties[]|null);

                /** ListHotKeysResponse requests */
                requests?: (number|null);

                /** ListHotKeysResponse missing */
                missing?: (ringkv.v1.MissingNode.$Properties[]|null);

            }

            /** Shape of a ListHotKeysResponse. */
            type $Shape = ringkv.v1.ListHotKeysResponse.$Properties;
        }

        /**
         * Properties of a ListConflictsRequest.
         * @deprecated Use ringkv.v1.ListConflictsRequest.$Properties instead.
         */
        interface IListConflictsRequest extends ringkv.v1.ListConflictsRequest.$Properties {
        }

        /** Represents a ListConflictsRequest. */
        class ListConflictsRequest {

            /**
             * Constructs a new ListConflictsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListConflictsRequest.$Properties);

            /** ListConflictsRequest limit. */
            limit: number;

            /**
             * Encodes the specified ListConflictsRequest message. Does not implicitly {@link ringkv.v1.ListConflictsRequest.verify|verify} messages.
             * @param message ListConflictsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListConflictsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListConflictsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListConflictsRequest & ringkv.v1.ListConflictsRequest.$Shape} ListConflictsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListConflictsRequest & ringkv.v1.ListConflictsRequest.$Shape;
        }

        namespace ListConflictsRequest {

            /** Properties of a ListConflictsRequest. */
            interface $Properties {

                /** ListConflictsRequest limit */
                limit?: (number|null);

            }

            /** Shape of a ListConflictsRequest. */
            type $Shape = ringkv.v1.ListConflictsRequest.$Properties;
        }

        /**
         * Properties of a ConflictedKey.
         * @deprecated Use ringkv.v1.ConflictedKey.$Properties instead.
         */
        interface IConflictedKey extends ringkv.v1.ConflictedKey.$Properties {
        }

        /** Represents a ConflictedKey. */
        class ConflictedKey {

            /**
             * Constructs a new ConflictedKey.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ConflictedKey.$Properties);

            /** ConflictedKey key. */
            key?: (ringkv.v1.ObservedKey.$Properties|null);

            /** ConflictedKey shard. */
            shard: number;

            /** ConflictedKey at. */
            at: number;

            /** ConflictedKey count. */
            count: number;

            /**
             * Encodes the specified ConflictedKey message. Does not implicitly {@link ringkv.v1.ConflictedKey.verify|verify} messages.
             * @param message ConflictedKey message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ConflictedKey.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ConflictedKey message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ConflictedKey & ringkv.v1.ConflictedKey.$Shape} ConflictedKey
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ConflictedKey & ringkv.v1.ConflictedKey.$Shape;
        }

        namespace ConflictedKey {

            /** Properties of a ConflictedKey. */
            interface $Properties {

                /** ConflictedKey key */
                key?: (ringkv.v1.ObservedKey.$Properties|null);

                /** ConflictedKey shard */
                shard?: (number|null);

                /** ConflictedKey at */
                at?: (number|null);

                /** ConflictedKey count */
                count?: (number|null);

            }

            /** Shape of a ConflictedKey. */
            type $Shape = ringkv.v1.ConflictedKey.$Properties;
        }

        /**
         * Properties of a ListConflictsResponse.
         * @deprecated Use ringkv.v1.ListConflictsResponse.$Properties instead.
         */
        interface IListConflictsResponse extends ringkv.v1.ListConflictsResponse.$Properties {
        }

        /** Represents a ListConflictsResponse. */
        class ListConflictsResponse {

            /**
             * Constructs a new ListConflictsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListConflictsResponse.$Properties);

            /** ListConflictsResponse keys. */
            keys: ringkv.v1.ConflictedKey.$Properties[];

            /** ListConflictsResponse missing. */
            missing: ringkv.v1.MissingNode.$Properties[];

            /**
             * Encodes the specified ListConflictsResponse message. Does not implicitly {@link ringkv.v1.ListConflictsResponse.verify|verify} messages.
             * @param message ListConflictsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListConflictsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListConflictsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListConflictsResponse & ringkv.v1.ListConflictsResponse.$Shape} ListConflictsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListConflictsResponse & ringkv.v1.ListConflictsResponse.$Shape;
        }

        namespace ListConflictsResponse {

            /** Properties of a ListConflictsResponse. */
            interface $Properties {

                /** ListConflictsResponse keys */
                keys?: (ringkv.v1.ConflictedKey.$Properties[]|null);

                /** ListConflictsResponse missing */
                missing?: (ringkv.v1.MissingNode.$Properties[]|null);

            }

            /** Shape of a ListConflictsResponse. */
            type $Shape = ringkv.v1.ListConflictsResponse.$Properties;
        }

        /**
         * Properties of a ListOperatorsRequest.
         * @deprecated Use ringkv.v1.ListOperatorsRequest.$Properties instead.
         */
        interface IListOperatorsRequest extends ringkv.v1.ListOperatorsRequest.$Properties {
        }

        /** Represents a ListOperatorsRequest. */
        class ListOperatorsRequest {

            /**
             * Constructs a new ListOperatorsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListOperatorsRequest.$Properties);

            /**
             * Encodes the specified ListOperatorsRequest message. Does not implicitly {@link ringkv.v1.ListOperatorsRequest.verify|verify} messages.
             * @param message ListOperatorsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListOperatorsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListOperatorsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListOperatorsRequest & ringkv.v1.ListOperatorsRequest.$Shape} ListOperatorsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListOperatorsRequest & ringkv.v1.ListOperatorsRequest.$Shape;
        }

        namespace ListOperatorsRequest {

            /** Properties of a ListOperatorsRequest. */
            interface $Properties {

            }

            /** Shape of a ListOperatorsRequest. */
            type $Shape = ringkv.v1.ListOperatorsRequest.$Properties;
        }

        /**
         * Properties of a RunningOperator.
         * @deprecated Use ringkv.v1.RunningOperator.$Properties instead.
         */
        interface IRunningOperator extends ringkv.v1.RunningOperator.$Properties {
        }

        /** Represents a RunningOperator. */
        class RunningOperator {

            /**
             * Constructs a new RunningOperator.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RunningOperator.$Properties);

            /** RunningOperator id. */
            id: number;

            /** RunningOperator shard. */
            shard: number;

            /** RunningOperator kind. */
            kind: string;

            /** RunningOperator from. */
            from: number;

            /** RunningOperator to. */
            to: number;

            /** RunningOperator step. */
            step: string;

            /** RunningOperator reason. */
            reason: string;

            /** RunningOperator createdAt. */
            createdAt: number;

            /** RunningOperator text. */
            text: string;

            /**
             * Encodes the specified RunningOperator message. Does not implicitly {@link ringkv.v1.RunningOperator.verify|verify} messages.
             * @param message RunningOperator message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RunningOperator.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RunningOperator message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RunningOperator & ringkv.v1.RunningOperator.$Shape} RunningOperator
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RunningOperator & ringkv.v1.RunningOperator.$Shape;
        }

        namespace RunningOperator {

            /** Properties of a RunningOperator. */
            interface $Properties {

                /** RunningOperator id */
                id?: (number|null);

                /** RunningOperator shard */
                shard?: (number|null);

                /** RunningOperator kind */
                kind?: (string|null);

                /** RunningOperator from */
                from?: (number|null);

                /** RunningOperator to */
                to?: (number|null);

                /** RunningOperator step */
                step?: (string|null);

                /** RunningOperator reason */
                reason?: (string|null);

                /** RunningOperator createdAt */
                createdAt?: (number|null);

                /** RunningOperator text */
                text?: (string|null);

            }

            /** Shape of a RunningOperator. */
            type $Shape = ringkv.v1.RunningOperator.$Properties;
        }

        /**
         * Properties of a ListOperatorsResponse.
         * @deprecated Use ringkv.v1.ListOperatorsResponse.$Properties instead.
         */
        interface IListOperatorsResponse extends ringkv.v1.ListOperatorsResponse.$Properties {
        }

        /** Represents a ListOperatorsResponse. */
        class ListOperatorsResponse {

            /**
             * Constructs a new ListOperatorsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListOperatorsResponse.$Properties);

            /** ListOperatorsResponse operators. */
            operators: ringkv.v1.RunningOperator.$Properties[];

            /**
             * Encodes the specified ListOperatorsResponse message. Does not implicitly {@link ringkv.v1.ListOperatorsResponse.verify|verify} messages.
             * @param message ListOperatorsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListOperatorsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListOperatorsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListOperatorsResponse & ringkv.v1.ListOperatorsResponse.$Shape} ListOperatorsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListOperatorsResponse & ringkv.v1.ListOperatorsResponse.$Shape;
        }

        namespace ListOperatorsResponse {

            /** Properties of a ListOperatorsResponse. */
            interface $Properties {

                /** ListOperatorsResponse operators */
                operators?: (ringkv.v1.RunningOperator.$Properties[]|null);

            }

            /** Shape of a ListOperatorsResponse. */
            type $Shape = ringkv.v1.ListOperatorsResponse.$Properties;
        }

        /**
         * Properties of a ListShardLoadsRequest.
         * @deprecated Use ringkv.v1.ListShardLoadsRequest.$Properties instead.
         */
        interface IListShardLoadsRequest extends ringkv.v1.ListShardLoadsRequest.$Properties {
        }

        /** Represents a ListShardLoadsRequest. */
        class ListShardLoadsRequest {

            /**
             * Constructs a new ListShardLoadsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListShardLoadsRequest.$Properties);

            /**
             * Encodes the specified ListShardLoadsRequest message. Does not implicitly {@link ringkv.v1.ListShardLoadsRequest.verify|verify} messages.
             * @param message ListShardLoadsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListShardLoadsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListShardLoadsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListShardLoadsRequest & ringkv.v1.ListShardLoadsRequest.$Shape} ListShardLoadsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListShardLoadsRequest & ringkv.v1.ListShardLoadsRequest.$Shape;
        }

        namespace ListShardLoadsRequest {

            /** Properties of a ListShardLoadsRequest. */
            interface $Properties {

            }

            /** Shape of a ListShardLoadsRequest. */
            type $Shape = ringkv.v1.ListShardLoadsRequest.$Properties;
        }

        /**
         * Properties of a ListShardLoadsResponse.
         * @deprecated Use ringkv.v1.ListShardLoadsResponse.$Properties instead.
         */
        interface IListShardLoadsResponse extends ringkv.v1.ListShardLoadsResponse.$Properties {
        }

        /** Represents a ListShardLoadsResponse. */
        class ListShardLoadsResponse {

            /**
             * Constructs a new ListShardLoadsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListShardLoadsResponse.$Properties);

            /** ListShardLoadsResponse shards. */
            shards: number[];

            /** ListShardLoadsResponse requests. */
            requests: number[];

            /** ListShardLoadsResponse missing. */
            missing: ringkv.v1.MissingNode.$Properties[];

            /**
             * Encodes the specified ListShardLoadsResponse message. Does not implicitly {@link ringkv.v1.ListShardLoadsResponse.verify|verify} messages.
             * @param message ListShardLoadsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListShardLoadsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListShardLoadsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListShardLoadsResponse & ringkv.v1.ListShardLoadsResponse.$Shape} ListShardLoadsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListShardLoadsResponse & ringkv.v1.ListShardLoadsResponse.$Shape;
        }

        namespace ListShardLoadsResponse {

            /** Properties of a ListShardLoadsResponse. */
            interface $Properties {

                /** ListShardLoadsResponse shards */
                shards?: (number[]|null);

                /** ListShardLoadsResponse requests */
                requests?: (number[]|null);

                /** ListShardLoadsResponse missing */
                missing?: (ringkv.v1.MissingNode.$Properties[]|null);

            }

            /** Shape of a ListShardLoadsResponse. */
            type $Shape = ringkv.v1.ListShardLoadsResponse.$Properties;
        }

        /**
         * Properties of a ShowShardRequest.
         * @deprecated Use ringkv.v1.ShowShardRequest.$Properties instead.
         */
        interface IShowShardRequest extends ringkv.v1.ShowShardRequest.$Properties {
        }

        /** Represents a ShowShardRequest. */
        class ShowShardRequest {

            /**
             * Constructs a new ShowShardRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ShowShardRequest.$Properties);

            /** ShowShardRequest shard. */
            shard: number;

            /**
             * Encodes the specified ShowShardRequest message. Does not implicitly {@link ringkv.v1.ShowShardRequest.verify|verify} messages.
             * @param message ShowShardRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ShowShardRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShowShardRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ShowShardRequest & ringkv.v1.ShowShardRequest.$Shape} ShowShardRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ShowShardRequest & ringkv.v1.ShowShardRequest.$Shape;
        }

        namespace ShowShardRequest {

            /** Properties of a ShowShardRequest. */
            interface $Properties {

                /** ShowShardRequest shard */
                shard?: (number|null);

            }

            /** Shape of a ShowShardRequest. */
            type $Shape = ringkv.v1.ShowShardRequest.$Properties;
        }

        /**
         * Properties of a ReplicaState.
         * @deprecated Use ringkv.v1.ReplicaState.$Properties instead.
         */
        interface IReplicaState extends ringkv.v1.ReplicaState.$Properties {
        }

        /** Represents a ReplicaState. */
        class ReplicaState {

            /**
             * Constructs a new ReplicaState.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ReplicaState.$Properties);

            /** ReplicaState node. */
            node: number;

            /** ReplicaState replica. */
            replica: number;

            /** ReplicaState role. */
            role: string;

            /** ReplicaState term. */
            term: number;

            /** ReplicaState commitIndex. */
            commitIndex: number;

            /** ReplicaState appliedIndex. */
            appliedIndex: number;

            /** ReplicaState lag. */
            lag: number;

            /**
             * Encodes the specified ReplicaState message. Does not implicitly {@link ringkv.v1.ReplicaState.verify|verify} messages.
             * @param message ReplicaState message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ReplicaState.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReplicaState message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ReplicaState & ringkv.v1.ReplicaState.$Shape} ReplicaState
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ReplicaState & ringkv.v1.ReplicaState.$Shape;
        }

        namespace ReplicaState {

            /** Properties of a ReplicaState. */
            interface $Properties {

                /** ReplicaState node */
                node?: (number|null);

                /** ReplicaState replica */
                replica?: (number|null);

                /** ReplicaState role */
                role?: (string|null);

                /** ReplicaState term */
                term?: (number|null);

                /** ReplicaState commitIndex */
                commitIndex?: (number|null);

                /** ReplicaState appliedIndex */
                appliedIndex?: (number|null);

                /** ReplicaState lag */
                lag?: (number|null);

            }

            /** Shape of a ReplicaState. */
            type $Shape = ringkv.v1.ReplicaState.$Properties;
        }

        /**
         * Properties of a LockInfo.
         * @deprecated Use ringkv.v1.LockInfo.$Properties instead.
         */
        interface ILockInfo extends ringkv.v1.LockInfo.$Properties {
        }

        /** Represents a LockInfo. */
        class LockInfo {

            /**
             * Constructs a new LockInfo.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.LockInfo.$Properties);

            /** LockInfo transaction. */
            transaction: string;

            /** LockInfo preparedAt. */
            preparedAt: number;

            /** LockInfo writes. */
            writes: number;

            /** LockInfo reads. */
            reads: number;

            /** LockInfo ranges. */
            ranges: number;

            /** LockInfo key. */
            key?: (ringkv.v1.ObservedKey.$Properties|null);

            /**
             * Encodes the specified LockInfo message. Does not implicitly {@link ringkv.v1.LockInfo.verify|verify} messages.
             * @param message LockInfo message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.LockInfo.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LockInfo message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.LockInfo & ringkv.v1.LockInfo.$Shape} LockInfo
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.LockInfo & ringkv.v1.LockInfo.$Shape;
        }

        namespace LockInfo {

            /** Properties of a LockInfo. */
            interface $Properties {

                /** LockInfo transaction */
                transaction?: (string|null);

                /** LockInfo preparedAt */
                preparedAt?: (number|null);

                /** LockInfo writes */
                writes?: (number|null);

                /** LockInfo reads */
                reads?: (number|null);

                /** LockInfo ranges */
                ranges?: (number|null);

                /** LockInfo key */
                key?: (ringkv.v1.ObservedKey.$Properties|null);

            }

            /** Shape of a LockInfo. */
            type $Shape = ringkv.v1.LockInfo.$Properties;
        }

        /**
         * Properties of a ShowShardResponse.
         * @deprecated Use ringkv.v1.ShowShardResponse.$Properties instead.
         */
        interface IShowShardResponse extends ringkv.v1.ShowShardResponse.$Properties {
        }

        /** Represents a ShowShardResponse. */
        class ShowShardResponse {

            /**
             * Constructs a new ShowShardResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ShowShardResponse.$Properties);

            /** ShowShardResponse replicas. */
            replicas: ringkv.v1.ReplicaState.$Properties[];

            /** ShowShardResponse locks. */
            locks: ringkv.v1.LockInfo.$Properties[];

            /** ShowShardResponse lockHolders. */
            lockHolders: number;

            /** ShowShardResponse missing. */
            missing: ringkv.v1.MissingNode.$Properties[];

            /**
             * Encodes the specified ShowShardResponse message. Does not implicitly {@link ringkv.v1.ShowShardResponse.verify|verify} messages.
             * @param message ShowShardResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ShowShardResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShowShardResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ShowShardResponse & ringkv.v1.ShowShardResponse.$Shape} ShowShardResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ShowShardResponse & ringkv.v1.ShowShardResponse.$Shape;
        }

        namespace ShowShardResponse {

            /** Properties of a ShowShardResponse. */
            interface $Properties {

                /** ShowShardResponse replicas */
                replicas?: (ringkv.v1.ReplicaState.$Properties[]|null);

                /** ShowShardResponse locks */
                locks?: (ringkv.v1.LockInfo.$Properties[]|null);

                /** ShowShardResponse lockHolders */
                lockHolders?: (number|null);

                /** ShowShardResponse missing */
                missing?: (ringkv.v1.MissingNode.$Properties[]|null);

            }

            /** Shape of a ShowShardResponse. */
            type $Shape = ringkv.v1.ShowShardResponse.$Properties;
        }

        /**
         * Properties of a ListSymptomsRequest.
         * @deprecated Use ringkv.v1.ListSymptomsRequest.$Properties instead.
         */
        interface IListSymptomsRequest extends ringkv.v1.ListSymptomsRequest.$Properties {
        }

        /** Represents a ListSymptomsRequest. */
        class ListSymptomsRequest {

            /**
             * Constructs a new ListSymptomsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListSymptomsRequest.$Properties);

            /** ListSymptomsRequest hideKeys. */
            hideKeys: boolean;

            /**
             * Encodes the specified ListSymptomsRequest message. Does not implicitly {@link ringkv.v1.ListSymptomsRequest.verify|verify} messages.
             * @param message ListSymptomsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListSymptomsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListSymptomsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListSymptomsRequest & ringkv.v1.ListSymptomsRequest.$Shape} ListSymptomsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListSymptomsRequest & ringkv.v1.ListSymptomsRequest.$Shape;
        }

        namespace ListSymptomsRequest {

            /** Properties of a ListSymptomsRequest. */
            interface $Properties {

                /** ListSymptomsRequest hideKeys */
                hideKeys?: (boolean|null);

            }

            /** Shape of a ListSymptomsRequest. */
            type $Shape = ringkv.v1.ListSymptomsRequest.$Properties;
        }

        /**
         * Properties of a Symptom.
         * @deprecated Use ringkv.v1.Symptom.$Properties instead.
         */
        interface ISymptom extends ringkv.v1.Symptom.$Properties {
        }

        /** Represents a Symptom. */
        class Symptom {

            /**
             * Constructs a new Symptom.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.Symptom.$Properties);

            /** Symptom kind. */
            kind: string;

            /** Symptom node. */
            node: number;

            /** Symptom shard. */
            shard: number;

            /** Symptom key. */
            key?: (ringkv.v1.ObservedKey.$Properties|null);

            /** Symptom since. */
            since: number;

            /** Symptom value. */
            value: number;

            /** Symptom reference. */
            reference: number;

            /** Symptom detail. */
            detail: string;

            /**
             * Encodes the specified Symptom message. Does not implicitly {@link ringkv.v1.Symptom.verify|verify} messages.
             * @param message Symptom message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.Symptom.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Symptom message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.Symptom & ringkv.v1.Symptom.$Shape} Symptom
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.Symptom & ringkv.v1.Symptom.$Shape;
        }

        namespace Symptom {

            /** Properties of a Symptom. */
            interface $Properties {

                /** Symptom kind */
                kind?: (string|null);

                /** Symptom node */
                node?: (number|null);

                /** Symptom shard */
                shard?: (number|null);

                /** Symptom key */
                key?: (ringkv.v1.ObservedKey.$Properties|null);

                /** Symptom since */
                since?: (number|null);

                /** Symptom value */
                value?: (number|null);

                /** Symptom reference */
                reference?: (number|null);

                /** Symptom detail */
                detail?: (string|null);

            }

            /** Shape of a Symptom. */
            type $Shape = ringkv.v1.Symptom.$Properties;
        }

        /**
         * Properties of a ListSymptomsResponse.
         * @deprecated Use ringkv.v1.ListSymptomsResponse.$Properties instead.
         */
        interface IListSymptomsResponse extends ringkv.v1.ListSymptomsResponse.$Properties {
        }

        /** Represents a ListSymptomsResponse. */
        class ListSymptomsResponse {

            /**
             * Constructs a new ListSymptomsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListSymptomsResponse.$Properties);

            /** ListSymptomsResponse symptoms. */
            symptoms: ringkv.v1.Symptom.$Properties[];

            /** ListSymptomsResponse now. */
            now: number;

            /** ListSymptomsResponse missing. */
            missing: ringkv.v1.MissingNode.$Properties[];

            /**
             * Encodes the specified ListSymptomsResponse message. Does not implicitly {@link ringkv.v1.ListSymptomsResponse.verify|verify} messages.
             * @param message ListSymptomsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListSymptomsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListSymptomsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListSymptomsResponse & ringkv.v1.ListSymptomsResponse.$Shape} ListSymptomsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListSymptomsResponse & ringkv.v1.ListSymptomsResponse.$Shape;
        }

        namespace ListSymptomsResponse {

            /** Properties of a ListSymptomsResponse. */
            interface $Properties {

                /** ListSymptomsResponse symptoms */
                symptoms?: (ringkv.v1.Symptom.$Properties[]|null);

                /** ListSymptomsResponse now */
                now?: (number|null);

                /** ListSymptomsResponse missing */
                missing?: (ringkv.v1.MissingNode.$Properties[]|null);

            }

            /** Shape of a ListSymptomsResponse. */
            type $Shape = ringkv.v1.ListSymptomsResponse.$Properties;
        }

        /**
         * Properties of a ListLogLinesRequest.
         * @deprecated Use ringkv.v1.ListLogLinesRequest.$Properties instead.
         */
        interface IListLogLinesRequest extends ringkv.v1.ListLogLinesRequest.$Properties {
        }

        /** Represents a ListLogLinesRequest. */
        class ListLogLinesRequest {

            /**
             * Constructs a new ListLogLinesRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListLogLinesRequest.$Properties);

            /** ListLogLinesRequest node. */
            node: number;

            /**
             * Encodes the specified ListLogLinesRequest message. Does not implicitly {@link ringkv.v1.ListLogLinesRequest.verify|verify} messages.
             * @param message ListLogLinesRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListLogLinesRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListLogLinesRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListLogLinesRequest & ringkv.v1.ListLogLinesRequest.$Shape} ListLogLinesRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListLogLinesRequest & ringkv.v1.ListLogLinesRequest.$Shape;
        }

        namespace ListLogLinesRequest {

            /** Properties of a ListLogLinesRequest. */
            interface $Properties {

                /** ListLogLinesRequest node */
                node?: (number|null);

            }

            /** Shape of a ListLogLinesRequest. */
            type $Shape = ringkv.v1.ListLogLinesRequest.$Properties;
        }

        /**
         * Properties of a ListLogLinesResponse.
         * @deprecated Use ringkv.v1.ListLogLinesResponse.$Properties instead.
         */
        interface IListLogLinesResponse extends ringkv.v1.ListLogLinesResponse.$Properties {
        }

        /** Represents a ListLogLinesResponse. */
        class ListLogLinesResponse {

            /**
             * Constructs a new ListLogLinesResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ListLogLinesResponse.$Properties);

            /** ListLogLinesResponse lines. */
            lines: string[];

            /**
             * Encodes the specified ListLogLinesResponse message. Does not implicitly {@link ringkv.v1.ListLogLinesResponse.verify|verify} messages.
             * @param message ListLogLinesResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ListLogLinesResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListLogLinesResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ListLogLinesResponse & ringkv.v1.ListLogLinesResponse.$Shape} ListLogLinesResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ListLogLinesResponse & ringkv.v1.ListLogLinesResponse.$Shape;
        }

        namespace ListLogLinesResponse {

            /** Properties of a ListLogLinesResponse. */
            interface $Properties {

                /** ListLogLinesResponse lines */
                lines?: (string[]|null);

            }

            /** Shape of a ListLogLinesResponse. */
            type $Shape = ringkv.v1.ListLogLinesResponse.$Properties;
        }

        /**
         * Properties of a ShowConfigRequest.
         * @deprecated Use ringkv.v1.ShowConfigRequest.$Properties instead.
         */
        interface IShowConfigRequest extends ringkv.v1.ShowConfigRequest.$Properties {
        }

        /** Represents a ShowConfigRequest. */
        class ShowConfigRequest {

            /**
             * Constructs a new ShowConfigRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ShowConfigRequest.$Properties);

            /** ShowConfigRequest node. */
            node: number;

            /**
             * Encodes the specified ShowConfigRequest message. Does not implicitly {@link ringkv.v1.ShowConfigRequest.verify|verify} messages.
             * @param message ShowConfigRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ShowConfigRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShowConfigRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ShowConfigRequest & ringkv.v1.ShowConfigRequest.$Shape} ShowConfigRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ShowConfigRequest & ringkv.v1.ShowConfigRequest.$Shape;
        }

        namespace ShowConfigRequest {

            /** Properties of a ShowConfigRequest. */
            interface $Properties {

                /** ShowConfigRequest node */
                node?: (number|null);

            }

            /** Shape of a ShowConfigRequest. */
            type $Shape = ringkv.v1.ShowConfigRequest.$Properties;
        }

        /**
         * Properties of a ShowConfigResponse.
         * @deprecated Use ringkv.v1.ShowConfigResponse.$Properties instead.
         */
        interface IShowConfigResponse extends ringkv.v1.ShowConfigResponse.$Properties {
        }

        /** Represents a ShowConfigResponse. */
        class ShowConfigResponse {

            /**
             * Constructs a new ShowConfigResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ShowConfigResponse.$Properties);

            /** ShowConfigResponse settings. */
            settings: { [k: string]: string };

            /**
             * Encodes the specified ShowConfigResponse message. Does not implicitly {@link ringkv.v1.ShowConfigResponse.verify|verify} messages.
             * @param message ShowConfigResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ShowConfigResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShowConfigResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ShowConfigResponse & ringkv.v1.ShowConfigResponse.$Shape} ShowConfigResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ShowConfigResponse & ringkv.v1.ShowConfigResponse.$Shape;
        }

        namespace ShowConfigResponse {

            /** Properties of a ShowConfigResponse. */
            interface $Properties {

                /** ShowConfigResponse settings */
                settings?: ({ [k: string]: string }|null);

            }

            /** Shape of a ShowConfigResponse. */
            type $Shape = ringkv.v1.ShowConfigResponse.$Properties;
        }

        /**
         * Properties of a ShowProfileRequest.
         * @deprecated Use ringkv.v1.ShowProfileRequest.$Properties instead.
         */
        interface IShowProfileRequest extends ringkv.v1.ShowProfileRequest.$Properties {
        }

        /** Represents a ShowProfileRequest. */
        class ShowProfileRequest {

            /**
             * Constructs a new ShowProfileRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ShowProfileRequest.$Properties);

            /** ShowProfileRequest node. */
            node: number;

            /** ShowProfileRequest seconds. */
            seconds: number;

            /**
             * Encodes the specified ShowProfileRequest message. Does not implicitly {@link ringkv.v1.ShowProfileRequest.verify|verify} messages.
             * @param message ShowProfileRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ShowProfileRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShowProfileRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ShowProfileRequest & ringkv.v1.ShowProfileRequest.$Shape} ShowProfileRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ShowProfileRequest & ringkv.v1.ShowProfileRequest.$Shape;
        }

        namespace ShowProfileRequest {

            /** Properties of a ShowProfileRequest. */
            interface $Properties {

                /** ShowProfileRequest node */
                node?: (number|null);

                /** ShowProfileRequest seconds */
                seconds?: (number|null);

            }

            /** Shape of a ShowProfileRequest. */
            type $Shape = ringkv.v1.ShowProfileRequest.$Properties;
        }

        /**
         * Properties of a ShowProfileResponse.
         * @deprecated Use ringkv.v1.ShowProfileResponse.$Properties instead.
         */
        interface IShowProfileResponse extends ringkv.v1.ShowProfileResponse.$Properties {
        }

        /** Represents a ShowProfileResponse. */
        class ShowProfileResponse {

            /**
             * Constructs a new ShowProfileResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ShowProfileResponse.$Properties);

            /** ShowProfileResponse profile. */
            profile: Uint8Array;

            /**
             * Encodes the specified ShowProfileResponse message. Does not implicitly {@link ringkv.v1.ShowProfileResponse.verify|verify} messages.
             * @param message ShowProfileResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ShowProfileResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShowProfileResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ShowProfileResponse & ringkv.v1.ShowProfileResponse.$Shape} ShowProfileResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ShowProfileResponse & ringkv.v1.ShowProfileResponse.$Shape;
        }

        namespace ShowProfileResponse {

            /** Properties of a ShowProfileResponse. */
            interface $Properties {

                /** ShowProfileResponse profile */
                profile?: (Uint8Array|null);

            }

            /** Shape of a ShowProfileResponse. */
            type $Shape = ringkv.v1.ShowProfileResponse.$Properties;
        }

        /**
         * Properties of an InspectRequest.
         * @deprecated Use ringkv.v1.InspectRequest.$Properties instead.
         */
        interface IInspectRequest extends ringkv.v1.InspectRequest.$Properties {
        }

        /** Represents an InspectRequest. */
        class InspectRequest {

            /**
             * Constructs a new InspectRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.InspectRequest.$Properties);

            /** InspectRequest clusterId. */
            clusterId: string;

            /** InspectRequest to. */
            to: number;

            /** InspectRequest history. */
            history?: (ringkv.v1.InspectHistory.$Properties|null);

            /** InspectRequest slow. */
            slow?: (ringkv.v1.ListSlowRequestsRequest.$Properties|null);

            /** InspectRequest hot. */
            hot?: (ringkv.v1.ListHotKeysRequest.$Properties|null);

            /** InspectRequest conflicts. */
            conflicts?: (ringkv.v1.ListConflictsRequest.$Properties|null);

            /** InspectRequest loads. */
            loads?: (ringkv.v1.ListShardLoadsRequest.$Properties|null);

            /** InspectRequest shard. */
            shard?: (ringkv.v1.ShowShardRequest.$Properties|null);

            /** InspectRequest symptoms. */
            symptoms?: (ringkv.v1.InspectSymptoms.$Properties|null);

            /** InspectRequest log. */
            log?: (ringkv.v1.ListLogLinesRequest.$Properties|null);

            /** InspectRequest config. */
            config?: (ringkv.v1.ShowConfigRequest.$Properties|null);

            /** InspectRequest profile. */
            profile?: (ringkv.v1.ShowProfileRequest.$Properties|null);

            /**
             * Encodes the specified InspectRequest message. Does not implicitly {@link ringkv.v1.InspectRequest.verify|verify} messages.
             * @param message InspectRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.InspectRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an InspectRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.InspectRequest & ringkv.v1.InspectRequest.$Shape} InspectRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.InspectRequest & ringkv.v1.InspectRequest.$Shape;
        }

        namespace InspectRequest {

            /** Properties of an InspectRequest. */
            interface $Properties {

                /** InspectRequest clusterId */
                clusterId?: (string|null);

                /** InspectRequest to */
                to?: (number|null);

                /** InspectRequest history */
                history?: (ringkv.v1.InspectHistory.$Properties|null);

                /** InspectRequest slow */
                slow?: (ringkv.v1.ListSlowRequestsRequest.$Properties|null);

                /** InspectRequest hot */
                hot?: (ringkv.v1.ListHotKeysRequest.$Properties|null);

                /** InspectRequest conflicts */
                conflicts?: (ringkv.v1.ListConflictsRequest.$Properties|null);

                /** InspectRequest loads */
                loads?: (ringkv.v1.ListShardLoadsRequest.$Properties|null);

                /** InspectRequest shard */
                shard?: (ringkv.v1.ShowShardRequest.$Properties|null);

                /** InspectRequest symptoms */
                symptoms?: (ringkv.v1.InspectSymptoms.$Properties|null);

                /** InspectRequest log */
                log?: (ringkv.v1.ListLogLinesRequest.$Properties|null);

                /** InspectRequest config */
                config?: (ringkv.v1.ShowConfigRequest.$Properties|null);

                /** InspectRequest profile */
                profile?: (ringkv.v1.ShowProfileRequest.$Properties|null);

            }

            /** Shape of an InspectRequest. */
            type $Shape = ringkv.v1.InspectRequest.$Properties;
        }

        /**
         * Properties of an InspectResponse.
         * @deprecated Use ringkv.v1.InspectResponse.$Properties instead.
         */
        interface IInspectResponse extends ringkv.v1.InspectResponse.$Properties {
        }

        /** Represents an InspectResponse. */
        class InspectResponse {

            /**
             * Constructs a new InspectResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.InspectResponse.$Properties);

            /** InspectResponse history. */
            history?: (ringkv.v1.HistoryPoints.$Properties|null);

            /** InspectResponse slow. */
            slow?: (ringkv.v1.ListSlowRequestsResponse.$Properties|null);

            /** InspectResponse hot. */
            hot?: (ringkv.v1.ListHotKeysResponse.$Properties|null);

            /** InspectResponse conflicts. */
            conflicts?: (ringkv.v1.ListConflictsResponse.$Properties|null);

            /** InspectResponse loads. */
            loads?: (ringkv.v1.ListShardLoadsResponse.$Properties|null);

            /** InspectResponse shard. */
            shard?: (ringkv.v1.ShowShardResponse.$Properties|null);

            /** InspectResponse symptoms. */
            symptoms?: (ringkv.v1.ListSymptomsResponse.$Properties|null);

            /** InspectResponse log. */
            log?: (ringkv.v1.ListLogLinesResponse.$Properties|null);

            /** InspectResponse config. */
            config?: (ringkv.v1.ShowConfigResponse.$Properties|null);

            /** InspectResponse profile. */
            profile?: (ringkv.v1.ShowProfileResponse.$Properties|null);

            /**
             * Encodes the specified InspectResponse message. Does not implicitly {@link ringkv.v1.InspectResponse.verify|verify} messages.
             * @param message InspectResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.InspectResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an InspectResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.InspectResponse & ringkv.v1.InspectResponse.$Shape} InspectResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.InspectResponse & ringkv.v1.InspectResponse.$Shape;
        }

        namespace InspectResponse {

            /** Properties of an InspectResponse. */
            interface $Properties {

                /** InspectResponse history */
                history?: (ringkv.v1.HistoryPoints.$Properties|null);

                /** InspectResponse slow */
                slow?: (ringkv.v1.ListSlowRequestsResponse.$Properties|null);

                /** InspectResponse hot */
                hot?: (ringkv.v1.ListHotKeysResponse.$Properties|null);

                /** InspectResponse conflicts */
                conflicts?: (ringkv.v1.ListConflictsResponse.$Properties|null);

                /** InspectResponse loads */
                loads?: (ringkv.v1.ListShardLoadsResponse.$Properties|null);

                /** InspectResponse shard */
                shard?: (ringkv.v1.ShowShardResponse.$Properties|null);

                /** InspectResponse symptoms */
                symptoms?: (ringkv.v1.ListSymptomsResponse.$Properties|null);

                /** InspectResponse log */
                log?: (ringkv.v1.ListLogLinesResponse.$Properties|null);

                /** InspectResponse config */
                config?: (ringkv.v1.ShowConfigResponse.$Properties|null);

                /** InspectResponse profile */
                profile?: (ringkv.v1.ShowProfileResponse.$Properties|null);

            }

            /** Shape of an InspectResponse. */
            type $Shape = ringkv.v1.InspectResponse.$Properties;
        }

        /**
         * Properties of an InspectHistory.
         * @deprecated Use ringkv.v1.InspectHistory.$Properties instead.
         */
        interface IInspectHistory extends ringkv.v1.InspectHistory.$Properties {
        }

        /** Represents an InspectHistory. */
        class InspectHistory {

            /**
             * Constructs a new InspectHistory.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.InspectHistory.$Properties);

            /** InspectHistory names. */
            names: string[];

            /** InspectHistory after. */
            after: number;

            /** InspectHistory latestOnly. */
            latestOnly: boolean;

            /**
             * Encodes the specified InspectHistory message. Does not implicitly {@link ringkv.v1.InspectHistory.verify|verify} messages.
             * @param message InspectHistory message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.InspectHistory.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an InspectHistory message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.InspectHistory & ringkv.v1.InspectHistory.$Shape} InspectHistory
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.InspectHistory & ringkv.v1.InspectHistory.$Shape;
        }

        namespace InspectHistory {

            /** Properties of an InspectHistory. */
            interface $Properties {

                /** InspectHistory names */
                names?: (string[]|null);

                /** InspectHistory after */
                after?: (number|null);

                /** InspectHistory latestOnly */
                latestOnly?: (boolean|null);

            }

            /** Shape of an InspectHistory. */
            type $Shape = ringkv.v1.InspectHistory.$Properties;
        }

        /**
         * Properties of a HistoryPoints.
         * @deprecated Use ringkv.v1.HistoryPoints.$Properties instead.
         */
        interface IHistoryPoints extends ringkv.v1.HistoryPoints.$Properties {
        }

        /** Represents a HistoryPoints. */
        class HistoryPoints {

            /**
             * Constructs a new HistoryPoints.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.HistoryPoints.$Properties);

            /** HistoryPoints points. */
            points: ringkv.v1.HistoryPoint.$Properties[];

            /**
             * Encodes the specified HistoryPoints message. Does not implicitly {@link ringkv.v1.HistoryPoints.verify|verify} messages.
             * @param message HistoryPoints message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.HistoryPoints.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a HistoryPoints message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.HistoryPoints & ringkv.v1.HistoryPoints.$Shape} HistoryPoints
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.HistoryPoints & ringkv.v1.HistoryPoints.$Shape;
        }

        namespace HistoryPoints {

            /** Properties of a HistoryPoints. */
            interface $Properties {

                /** HistoryPoints points */
                points?: (ringkv.v1.HistoryPoint.$Properties[]|null);

            }

            /** Shape of a HistoryPoints. */
            type $Shape = ringkv.v1.HistoryPoints.$Properties;
        }

        /**
         * Properties of a HistoryPoint.
         * @deprecated Use ringkv.v1.HistoryPoint.$Properties instead.
         */
        interface IHistoryPoint extends ringkv.v1.HistoryPoint.$Properties {
        }

        /** Represents a HistoryPoint. */
        class HistoryPoint {

            /**
             * Constructs a new HistoryPoint.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.HistoryPoint.$Properties);

            /** HistoryPoint at. */
            at: number;

            /** HistoryPoint values. */
            values: number[];

            /** HistoryPoint reads. */
            reads: number[];

            /** HistoryPoint writes. */
            writes: number[];

            /**
             * Encodes the specified HistoryPoint message. Does not implicitly {@link ringkv.v1.HistoryPoint.verify|verify} messages.
             * @param message HistoryPoint message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.HistoryPoint.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a HistoryPoint message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.HistoryPoint & ringkv.v1.HistoryPoint.$Shape} HistoryPoint
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.HistoryPoint & ringkv.v1.HistoryPoint.$Shape;
        }

        namespace HistoryPoint {

            /** Properties of a HistoryPoint. */
            interface $Properties {

                /** HistoryPoint at */
                at?: (number|null);

                /** HistoryPoint values */
                values?: (number[]|null);

                /** HistoryPoint reads */
                reads?: (number[]|null);

                /** HistoryPoint writes */
                writes?: (number[]|null);

            }

            /** Shape of a HistoryPoint. */
            type $Shape = ringkv.v1.HistoryPoint.$Properties;
        }

        /**
         * Properties of an InspectSymptoms.
         * @deprecated Use ringkv.v1.InspectSymptoms.$Properties instead.
         */
        interface IInspectSymptoms extends ringkv.v1.InspectSymptoms.$Properties {
        }

        /** Represents an InspectSymptoms. */
        class InspectSymptoms {

            /**
             * Constructs a new InspectSymptoms.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.InspectSymptoms.$Properties);

            /** InspectSymptoms ofPeers. */
            ofPeers: boolean;

            /**
             * Encodes the specified InspectSymptoms message. Does not implicitly {@link ringkv.v1.InspectSymptoms.verify|verify} messages.
             * @param message InspectSymptoms message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.InspectSymptoms.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an InspectSymptoms message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.InspectSymptoms & ringkv.v1.InspectSymptoms.$Shape} InspectSymptoms
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.InspectSymptoms & ringkv.v1.InspectSymptoms.$Shape;
        }

        namespace InspectSymptoms {

            /** Properties of an InspectSymptoms. */
            interface $Properties {

                /** InspectSymptoms ofPeers */
                ofPeers?: (boolean|null);

            }

            /** Shape of an InspectSymptoms. */
            type $Shape = ringkv.v1.InspectSymptoms.$Properties;
        }

        /**
         * Properties of a ChangeMembersRequest.
         * @deprecated Use ringkv.v1.ChangeMembersRequest.$Properties instead.
         */
        interface IChangeMembersRequest extends ringkv.v1.ChangeMembersRequest.$Properties {
        }

        /** Represents a ChangeMembersRequest. */
        class ChangeMembersRequest {

            /**
             * Constructs a new ChangeMembersRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ChangeMembersRequest.$Properties);

            /** ChangeMembersRequest clusterId. */
            clusterId: string;

            /** ChangeMembersRequest to. */
            to: number;

            /** ChangeMembersRequest shard. */
            shard: number;

            /** ChangeMembersRequest configEpoch. */
            configEpoch: number;

            /** ChangeMembersRequest rangeEpoch. */
            rangeEpoch: number;

            /** ChangeMembersRequest step. */
            step: ringkv.v1.MembersStep;

            /** ChangeMembersRequest node. */
            node: number;

            /** ChangeMembersRequest add. */
            add: number;

            /** ChangeMembersRequest remove. */
            remove: number;

            /** ChangeMembersRequest forBalance. */
            forBalance: boolean;

            /**
             * Encodes the specified ChangeMembersRequest message. Does not implicitly {@link ringkv.v1.ChangeMembersRequest.verify|verify} messages.
             * @param message ChangeMembersRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ChangeMembersRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ChangeMembersRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ChangeMembersRequest & ringkv.v1.ChangeMembersRequest.$Shape} ChangeMembersRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ChangeMembersRequest & ringkv.v1.ChangeMembersRequest.$Shape;
        }

        namespace ChangeMembersRequest {

            /** Properties of a ChangeMembersRequest. */
            interface $Properties {

                /** ChangeMembersRequest clusterId */
                clusterId?: (string|null);

                /** ChangeMembersRequest to */
                to?: (number|null);

                /** ChangeMembersRequest shard */
                shard?: (number|null);

                /** ChangeMembersRequest configEpoch */
                configEpoch?: (number|null);

                /** ChangeMembersRequest rangeEpoch */
                rangeEpoch?: (number|null);

                /** ChangeMembersRequest step */
                step?: (ringkv.v1.MembersStep|null);

                /** ChangeMembersRequest node */
                node?: (number|null);

                /** ChangeMembersRequest add */
                add?: (number|null);

                /** ChangeMembersRequest remove */
                remove?: (number|null);

                /** ChangeMembersRequest forBalance */
                forBalance?: (boolean|null);

            }

            /** Shape of a ChangeMembersRequest. */
            type $Shape = ringkv.v1.ChangeMembersRequest.$Properties;
        }

        /** MembersStep enum. */
        enum MembersStep {

            /** MEMBERS_STEP_UNSPECIFIED value */
            MEMBERS_STEP_UNSPECIFIED = 0,

            /** MEMBERS_STEP_ADD_LEARNER value */
            MEMBERS_STEP_ADD_LEARNER = 1,

            /** MEMBERS_STEP_CATCH_UP value */
            MEMBERS_STEP_CATCH_UP = 2,

            /** MEMBERS_STEP_SWAP value */
            MEMBERS_STEP_SWAP = 3,

            /** MEMBERS_STEP_REMOVE_LEARNER value */
            MEMBERS_STEP_REMOVE_LEARNER = 4,

            /** MEMBERS_STEP_LEAD value */
            MEMBERS_STEP_LEAD = 5
        }

        /**
         * Properties of a ChangeMembersResponse.
         * @deprecated Use ringkv.v1.ChangeMembersResponse.$Properties instead.
         */
        interface IChangeMembersResponse extends ringkv.v1.ChangeMembersResponse.$Properties {
        }

        /** Represents a ChangeMembersResponse. */
        class ChangeMembersResponse {

            /**
             * Constructs a new ChangeMembersResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ChangeMembersResponse.$Properties);

            /** ChangeMembersResponse notLeader. */
            notLeader: boolean;

            /** ChangeMembersResponse done. */
            done: boolean;

            /** ChangeMembersResponse note. */
            note: string;

            /** ChangeMembersResponse entries. */
            entries: number;

            /** ChangeMembersResponse entriesTotal. */
            entriesTotal: number;

            /**
             * Encodes the specified ChangeMembersResponse message. Does not implicitly {@link ringkv.v1.ChangeMembersResponse.verify|verify} messages.
             * @param message ChangeMembersResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ChangeMembersResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ChangeMembersResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ChangeMembersResponse & ringkv.v1.ChangeMembersResponse.$Shape} ChangeMembersResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ChangeMembersResponse & ringkv.v1.ChangeMembersResponse.$Shape;
        }

        namespace ChangeMembersResponse {

            /** Properties of a ChangeMembersResponse. */
            interface $Properties {

                /** ChangeMembersResponse notLeader */
                notLeader?: (boolean|null);

                /** ChangeMembersResponse done */
                done?: (boolean|null);

                /** ChangeMembersResponse note */
                note?: (string|null);

                /** ChangeMembersResponse entries */
                entries?: (number|null);

                /** ChangeMembersResponse entriesTotal */
                entriesTotal?: (number|null);

            }

            /** Shape of a ChangeMembersResponse. */
            type $Shape = ringkv.v1.ChangeMembersResponse.$Properties;
        }

        /**
         * Properties of a ForwardRequest.
         * @deprecated Use ringkv.v1.ForwardRequest.$Properties instead.
         */
        interface IForwardRequest extends ringkv.v1.ForwardRequest.$Properties {
        }

        /** Represents a ForwardRequest. */
        class ForwardRequest {

            /**
             * Constructs a new ForwardRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ForwardRequest.$Properties);

            /** ForwardRequest id. */
            id: number;

            /** ForwardRequest shard. */
            shard: number;

            /** ForwardRequest rangeEpoch. */
            rangeEpoch: number;

            /** ForwardRequest timeoutMs. */
            timeoutMs: number;

            /** ForwardRequest command. */
            command: Uint8Array;

            /** ForwardRequest read. */
            read: Uint8Array;

            /** ForwardRequest log. */
            log: boolean;

            /** ForwardRequest relay. */
            relay: boolean;

            /** ForwardRequest trace. */
            trace: boolean;

            /** ForwardRequest age. */
            age: number;

            /**
             * Encodes the specified ForwardRequest message. Does not implicitly {@link ringkv.v1.ForwardRequest.verify|verify} messages.
             * @param message ForwardRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ForwardRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ForwardRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ForwardRequest & ringkv.v1.ForwardRequest.$Shape} ForwardRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ForwardRequest & ringkv.v1.ForwardRequest.$Shape;
        }

        namespace ForwardRequest {

            /** Properties of a ForwardRequest. */
            interface $Properties {

                /** ForwardRequest id */
                id?: (number|null);

                /** ForwardRequest shard */
                shard?: (number|null);

                /** ForwardRequest rangeEpoch */
                rangeEpoch?: (number|null);

                /** ForwardRequest timeoutMs */
                timeoutMs?: (number|null);

                /** ForwardRequest command */
                command?: (Uint8Array|null);

                /** ForwardRequest read */
                read?: (Uint8Array|null);

                /** ForwardRequest log */
                log?: (boolean|null);

                /** ForwardRequest relay */
                relay?: (boolean|null);

                /** ForwardRequest trace */
                trace?: (boolean|null);

                /** ForwardRequest age */
                age?: (number|null);

            }

            /** Shape of a ForwardRequest. */
            type $Shape = ringkv.v1.ForwardRequest.$Properties;
        }

        /**
         * Properties of a ForwardFrame.
         * @deprecated Use ringkv.v1.ForwardFrame.$Properties instead.
         */
        interface IForwardFrame extends ringkv.v1.ForwardFrame.$Properties {
        }

        /** Represents a ForwardFrame. */
        class ForwardFrame {

            /**
             * Constructs a new ForwardFrame.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ForwardFrame.$Properties);

            /** ForwardFrame clusterId. */
            clusterId: string;

            /** ForwardFrame node. */
            node: number;

            /** ForwardFrame clock. */
            clock: number;

            /** ForwardFrame requests. */
            requests: ringkv.v1.ForwardRequest.$Properties[];

            /** ForwardFrame to. */
            to: number;

            /**
             * Encodes the specified ForwardFrame message. Does not implicitly {@link ringkv.v1.ForwardFrame.verify|verify} messages.
             * @param message ForwardFrame message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ForwardFrame.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ForwardFrame message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ForwardFrame & ringkv.v1.ForwardFrame.$Shape} ForwardFrame
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ForwardFrame & ringkv.v1.ForwardFrame.$Shape;
        }

        namespace ForwardFrame {

            /** Properties of a ForwardFrame. */
            interface $Properties {

                /** ForwardFrame clusterId */
                clusterId?: (string|null);

                /** ForwardFrame node */
                node?: (number|null);

                /** ForwardFrame clock */
                clock?: (number|null);

                /** ForwardFrame requests */
                requests?: (ringkv.v1.ForwardRequest.$Properties[]|null);

                /** ForwardFrame to */
                to?: (number|null);

            }

            /** Shape of a ForwardFrame. */
            type $Shape = ringkv.v1.ForwardFrame.$Properties;
        }

        /**
         * Properties of a ForwardReply.
         * @deprecated Use ringkv.v1.ForwardReply.$Properties instead.
         */
        interface IForwardReply extends ringkv.v1.ForwardReply.$Properties {
        }

        /** Represents a ForwardReply. */
        class ForwardReply {

            /**
             * Constructs a new ForwardReply.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ForwardReply.$Properties);

            /** ForwardReply id. */
            id: number;

            /** ForwardReply reply. */
            reply?: (Uint8Array|null);

            /** ForwardReply readReply. */
            readReply?: (Uint8Array|null);

            /** ForwardReply error. */
            error?: (ringkv.v1.Error.$Properties|null);

            /** ForwardReply leader. */
            leader: number;

            /** ForwardReply maybeLogged. */
            maybeLogged: boolean;

            /** ForwardReply leaderTerm. */
            leaderTerm: number;

            /** ForwardReply replicaMs. */
            replicaMs: number;

            /** ForwardReply stageMs. */
            stageMs: number[];

            /** ForwardReply body. */
            body?: ("reply"|"readReply"|"error");

            /**
             * Encodes the specified ForwardReply message. Does not implicitly {@link ringkv.v1.ForwardReply.verify|verify} messages.
             * @param message ForwardReply message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ForwardReply.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ForwardReply message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ForwardReply & ringkv.v1.ForwardReply.$Shape} ForwardReply
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ForwardReply & ringkv.v1.ForwardReply.$Shape;
        }

        namespace ForwardReply {

            /** Properties of a ForwardReply. */
            interface $Properties {

                /** ForwardReply id */
                id?: (number|null);

                /** ForwardReply reply */
                reply?: (Uint8Array|null);

                /** ForwardReply readReply */
                readReply?: (Uint8Array|null);

                /** ForwardReply error */
                error?: (ringkv.v1.Error.$Properties|null);

                /** ForwardReply leader */
                leader?: (number|null);

                /** ForwardReply maybeLogged */
                maybeLogged?: (boolean|null);

                /** ForwardReply leaderTerm */
                leaderTerm?: (number|null);

                /** ForwardReply replicaMs */
                replicaMs?: (number|null);

                /** ForwardReply stageMs */
                stageMs?: (number[]|null);

                /** ForwardReply body */
                body?: ("reply"|"readReply"|"error");

            }

            /** Narrowed shape of a ForwardReply. */
            type $Shape = {
              id?: number|null;
              reply?: Uint8Array|null;
              readReply?: Uint8Array|null;
              error?: ringkv.v1.Error.$Shape|null;
              leader?: number|null;
              maybeLogged?: boolean|null;
              leaderTerm?: number|null;
              replicaMs?: number|null;
              stageMs?: number[]|null;
            } & (
              ({ body?: undefined; reply?: null; readReply?: null; error?: null }|{ body?: "reply"; reply: Uint8Array; readReply?: null; error?: null }|{ body?: "readReply"; reply?: null; readReply: Uint8Array; error?: null }|{ body?: "error"; reply?: null; readReply?: null; error: ringkv.v1.Error.$Shape })
            );
        }

        /**
         * Properties of a ForwardReplyFrame.
         * @deprecated Use ringkv.v1.ForwardReplyFrame.$Properties instead.
         */
        interface IForwardReplyFrame extends ringkv.v1.ForwardReplyFrame.$Properties {
        }

        /** Represents a ForwardReplyFrame. */
        class ForwardReplyFrame {

            /**
             * Constructs a new ForwardReplyFrame.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ForwardReplyFrame.$Properties);

            /** ForwardReplyFrame clock. */
            clock: number;

            /** ForwardReplyFrame replies. */
            replies: ringkv.v1.ForwardReply.$Properties[];

            /**
             * Encodes the specified ForwardReplyFrame message. Does not implicitly {@link ringkv.v1.ForwardReplyFrame.verify|verify} messages.
             * @param message ForwardReplyFrame message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ForwardReplyFrame.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ForwardReplyFrame message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ForwardReplyFrame & ringkv.v1.ForwardReplyFrame.$Shape} ForwardReplyFrame
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ForwardReplyFrame & ringkv.v1.ForwardReplyFrame.$Shape;
        }

        namespace ForwardReplyFrame {

            /** Properties of a ForwardReplyFrame. */
            interface $Properties {

                /** ForwardReplyFrame clock */
                clock?: (number|null);

                /** ForwardReplyFrame replies */
                replies?: (ringkv.v1.ForwardReply.$Properties[]|null);

            }

            /** Shape of a ForwardReplyFrame. */
            type $Shape = {
              clock?: number|null;
              replies?: ringkv.v1.ForwardReply.$Shape[]|null;
            };
        }

        /**
         * Properties of a WatchMapRequest.
         * @deprecated Use ringkv.v1.WatchMapRequest.$Properties instead.
         */
        interface IWatchMapRequest extends ringkv.v1.WatchMapRequest.$Properties {
        }

        /** Represents a WatchMapRequest. */
        class WatchMapRequest {

            /**
             * Constructs a new WatchMapRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.WatchMapRequest.$Properties);

            /** WatchMapRequest clusterId. */
            clusterId: string;

            /** WatchMapRequest node. */
            node: number;

            /** WatchMapRequest since. */
            since: number;

            /** WatchMapRequest to. */
            to: number;

            /**
             * Encodes the specified WatchMapRequest message. Does not implicitly {@link ringkv.v1.WatchMapRequest.verify|verify} messages.
             * @param message WatchMapRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.WatchMapRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a WatchMapRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.WatchMapRequest & ringkv.v1.WatchMapRequest.$Shape} WatchMapRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.WatchMapRequest & ringkv.v1.WatchMapRequest.$Shape;
        }

        namespace WatchMapRequest {

            /** Properties of a WatchMapRequest. */
            interface $Properties {

                /** WatchMapRequest clusterId */
                clusterId?: (string|null);

                /** WatchMapRequest node */
                node?: (number|null);

                /** WatchMapRequest since */
                since?: (number|null);

                /** WatchMapRequest to */
                to?: (number|null);

            }

            /** Shape of a WatchMapRequest. */
            type $Shape = ringkv.v1.WatchMapRequest.$Properties;
        }

        /**
         * Properties of a LeaderHint.
         * @deprecated Use ringkv.v1.LeaderHint.$Properties instead.
         */
        interface ILeaderHint extends ringkv.v1.LeaderHint.$Properties {
        }

        /** Represents a LeaderHint. */
        class LeaderHint {

            /**
             * Constructs a new LeaderHint.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.LeaderHint.$Properties);

            /** LeaderHint shard. */
            shard: number;

            /** LeaderHint leader. */
            leader: number;

            /** LeaderHint term. */
            term: number;

            /**
             * Encodes the specified LeaderHint message. Does not implicitly {@link ringkv.v1.LeaderHint.verify|verify} messages.
             * @param message LeaderHint message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.LeaderHint.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LeaderHint message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.LeaderHint & ringkv.v1.LeaderHint.$Shape} LeaderHint
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.LeaderHint & ringkv.v1.LeaderHint.$Shape;
        }

        namespace LeaderHint {

            /** Properties of a LeaderHint. */
            interface $Properties {

                /** LeaderHint shard */
                shard?: (number|null);

                /** LeaderHint leader */
                leader?: (number|null);

                /** LeaderHint term */
                term?: (number|null);

            }

            /** Shape of a LeaderHint. */
            type $Shape = ringkv.v1.LeaderHint.$Properties;
        }

        /**
         * Properties of a MapUpdate.
         * @deprecated Use ringkv.v1.MapUpdate.$Properties instead.
         */
        interface IMapUpdate extends ringkv.v1.MapUpdate.$Properties {
        }

        /** Represents a MapUpdate. */
        class MapUpdate {

            /**
             * Constructs a new MapUpdate.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.MapUpdate.$Properties);

            /** MapUpdate version. */
            version: number;

            /** MapUpdate delta. */
            delta: Uint8Array;

            /** MapUpdate leaders. */
            leaders: ringkv.v1.LeaderHint.$Properties[];

            /**
             * Encodes the specified MapUpdate message. Does not implicitly {@link ringkv.v1.MapUpdate.verify|verify} messages.
             * @param message MapUpdate message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.MapUpdate.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a MapUpdate message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.MapUpdate & ringkv.v1.MapUpdate.$Shape} MapUpdate
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.MapUpdate & ringkv.v1.MapUpdate.$Shape;
        }

        namespace MapUpdate {

            /** Properties of a MapUpdate. */
            interface $Properties {

                /** MapUpdate version */
                version?: (number|null);

                /** MapUpdate delta */
                delta?: (Uint8Array|null);

                /** MapUpdate leaders */
                leaders?: (ringkv.v1.LeaderHint.$Properties[]|null);

            }

            /** Shape of a MapUpdate. */
            type $Shape = ringkv.v1.MapUpdate.$Properties;
        }

        /**
         * Properties of a ShardReport.
         * @deprecated Use ringkv.v1.ShardReport.$Properties instead.
         */
        interface IShardReport extends ringkv.v1.ShardReport.$Properties {
        }

        /** Represents a ShardReport. */
        class ShardReport {

            /**
             * Constructs a new ShardReport.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ShardReport.$Properties);

            /** ShardReport shard. */
            shard: number;

            /** ShardReport leading. */
            leading: boolean;

            /** ShardReport term. */
            term: number;

            /** ShardReport appliedIndex. */
            appliedIndex: number;

            /** ShardReport approximateBytes. */
            approximateBytes: number;

            /** ShardReport configEpoch. */
            configEpoch: number;

            /** ShardReport rangeEpoch. */
            rangeEpoch: number;

            /** ShardReport usage. */
            usage: ringkv.v1.KeyspaceUse.$Properties[];

            /** ShardReport byteMiddle. */
            byteMiddle: number;

            /** ShardReport load. */
            load: number;

            /** ShardReport loadMiddle. */
            loadMiddle: number;

            /**
             * Encodes the specified ShardReport message. Does not implicitly {@link ringkv.v1.ShardReport.verify|verify} messages.
             * @param message ShardReport message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ShardReport.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShardReport message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ShardReport & ringkv.v1.ShardReport.$Shape} ShardReport
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ShardReport & ringkv.v1.ShardReport.$Shape;
        }

        namespace ShardReport {

            /** Properties of a ShardReport. */
            interface $Properties {

                /** ShardReport shard */
                shard?: (number|null);

                /** ShardReport leading */
                leading?: (boolean|null);

                /** ShardReport term */
                term?: (number|null);

                /** ShardReport appliedIndex */
                appliedIndex?: (number|null);

                /** ShardReport approximateBytes */
                approximateBytes?: (number|null);

                /** ShardReport configEpoch */
                configEpoch?: (number|null);

                /** ShardReport rangeEpoch */
                rangeEpoch?: (number|null);

                /** ShardReport usage */
                usage?: (ringkv.v1.KeyspaceUse.$Properties[]|null);

                /** ShardReport byteMiddle */
                byteMiddle?: (number|null);

                /** ShardReport load */
                load?: (number|null);

                /** ShardReport loadMiddle */
                loadMiddle?: (number|null);

            }

            /** Shape of a ShardReport. */
            type $Shape = ringkv.v1.ShardReport.$Properties;
        }

        /**
         * Properties of a KeyspaceUse.
         * @deprecated Use ringkv.v1.KeyspaceUse.$Properties instead.
         */
        interface IKeyspaceUse extends ringkv.v1.KeyspaceUse.$Properties {
        }

        /** Represents a KeyspaceUse. */
        class KeyspaceUse {

            /**
             * Constructs a new KeyspaceUse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.KeyspaceUse.$Properties);

            /** KeyspaceUse keyspace. */
            keyspace: number;

            /** KeyspaceUse keys. */
            keys: number;

            /** KeyspaceUse bytes. */
            bytes: number;

            /** KeyspaceUse historyBytes. */
            historyBytes: number;

            /**
             * Encodes the specified KeyspaceUse message. Does not implicitly {@link ringkv.v1.KeyspaceUse.verify|verify} messages.
             * @param message KeyspaceUse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.KeyspaceUse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a KeyspaceUse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.KeyspaceUse & ringkv.v1.KeyspaceUse.$Shape} KeyspaceUse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.KeyspaceUse & ringkv.v1.KeyspaceUse.$Shape;
        }

        namespace KeyspaceUse {

            /** Properties of a KeyspaceUse. */
            interface $Properties {

                /** KeyspaceUse keyspace */
                keyspace?: (number|null);

                /** KeyspaceUse keys */
                keys?: (number|null);

                /** KeyspaceUse bytes */
                bytes?: (number|null);

                /** KeyspaceUse historyBytes */
                historyBytes?: (number|null);

            }

            /** Shape of a KeyspaceUse. */
            type $Shape = ringkv.v1.KeyspaceUse.$Properties;
        }

        /**
         * Properties of a HeartbeatRequest.
         * @deprecated Use ringkv.v1.HeartbeatRequest.$Properties instead.
         */
        interface IHeartbeatRequest extends ringkv.v1.HeartbeatRequest.$Properties {
        }

        /** Represents a HeartbeatRequest. */
        class HeartbeatRequest {

            /**
             * Constructs a new HeartbeatRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.HeartbeatRequest.$Properties);

            /** HeartbeatRequest clusterId. */
            clusterId: string;

            /** HeartbeatRequest node. */
            node: number;

            /** HeartbeatRequest address. */
            address: string;

            /** HeartbeatRequest labels. */
            labels: { [k: string]: string };

            /** HeartbeatRequest capacity. */
            capacity: number;

            /** HeartbeatRequest version. */
            version: string;

            /** HeartbeatRequest bootId. */
            bootId: string;

            /** HeartbeatRequest diskFreeBytes. */
            diskFreeBytes: number;

            /** HeartbeatRequest diskTotalBytes. */
            diskTotalBytes: number;

            /** HeartbeatRequest memoryBytes. */
            memoryBytes: number;

            /** HeartbeatRequest uptimeSeconds. */
            uptimeSeconds: number;

            /** HeartbeatRequest shards. */
            shards: ringkv.v1.ShardReport.$Properties[];

            /** HeartbeatRequest full. */
            full: boolean;

            /** HeartbeatRequest identity. */
            identity: string;

            /** HeartbeatRequest httpAddress. */
            httpAddress: string;

            /** HeartbeatRequest diskReserveBytes. */
            diskReserveBytes: number;

            /** HeartbeatRequest memoryLimitBytes. */
            memoryLimitBytes: number;

            /** HeartbeatRequest stopping. */
            stopping: boolean;

            /** HeartbeatRequest diskFull. */
            diskFull: boolean;

            /** HeartbeatRequest diskStalled. */
            diskStalled: boolean;

            /** HeartbeatRequest resting. */
            resting: boolean;

            /** HeartbeatRequest to. */
            to: number;

            /** HeartbeatRequest bootCounter. */
            bootCounter: number;

            /** HeartbeatRequest protocol. */
            protocol: number;

            /** HeartbeatRequest alarms. */
            alarms: ringkv.v1.ReplicaAlarm.$Properties[];

            /** HeartbeatRequest processors. */
            processors: number;

            /** HeartbeatRequest oldestVersion. */
            oldestVersion: number;

            /** HeartbeatRequest newestVersion. */
            newestVersion: number;

            /** HeartbeatRequest mapVersion. */
            mapVersion: number;

            /**
             * Encodes the specified HeartbeatRequest message. Does not implicitly {@link ringkv.v1.HeartbeatRequest.verify|verify} messages.
             * @param message HeartbeatRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.HeartbeatRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a HeartbeatRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.HeartbeatRequest & ringkv.v1.HeartbeatRequest.$Shape} HeartbeatRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.HeartbeatRequest & ringkv.v1.HeartbeatRequest.$Shape;
        }

        namespace HeartbeatRequest {

            /** Properties of a HeartbeatRequest. */
            interface $Properties {

                /** HeartbeatRequest clusterId */
                clusterId?: (string|null);

                /** HeartbeatRequest node */
                node?: (number|null);

                /** HeartbeatRequest address */
                address?: (string|null);

                /** HeartbeatRequest labels */
                labels?: ({ [k: string]: string }|null);

                /** HeartbeatRequest capacity */
                capacity?: (number|null);

                /** HeartbeatRequest version */
                version?: (string|null);

                /** HeartbeatRequest bootId */
                bootId?: (string|null);

                /** HeartbeatRequest diskFreeBytes */
                diskFreeBytes?: (number|null);

                /** HeartbeatRequest diskTotalBytes */
                diskTotalBytes?: (number|null);

                /** HeartbeatRequest memoryBytes */
                memoryBytes?: (number|null);

                /** HeartbeatRequest uptimeSeconds */
                uptimeSeconds?: (number|null);

                /** HeartbeatRequest shards */
                shards?: (ringkv.v1.ShardReport.$Properties[]|null);

                /** HeartbeatRequest full */
                full?: (boolean|null);

                /** HeartbeatRequest identity */
                identity?: (string|null);

                /** HeartbeatRequest httpAddress */
                httpAddress?: (string|null);

                /** HeartbeatRequest diskReserveBytes */
                diskReserveBytes?: (number|null);

                /** HeartbeatRequest memoryLimitBytes */
                memoryLimitBytes?: (number|null);

                /** HeartbeatRequest stopping */
                stopping?: (boolean|null);

                /** HeartbeatRequest diskFull */
                diskFull?: (boolean|null);

                /** HeartbeatRequest diskStalled */
                diskStalled?: (boolean|null);

                /** HeartbeatRequest resting */
                resting?: (boolean|null);

                /** HeartbeatRequest to */
                to?: (number|null);

                /** HeartbeatRequest bootCounter */
                bootCounter?: (number|null);

                /** HeartbeatRequest protocol */
                protocol?: (number|null);

                /** HeartbeatRequest alarms */
                alarms?: (ringkv.v1.ReplicaAlarm.$Properties[]|null);

                /** HeartbeatRequest processors */
                processors?: (number|null);

                /** HeartbeatRequest oldestVersion */
                oldestVersion?: (number|null);

                /** HeartbeatRequest newestVersion */
                newestVersion?: (number|null);

                /** HeartbeatRequest mapVersion */
                mapVersion?: (number|null);

            }

            /** Shape of a HeartbeatRequest. */
            type $Shape = ringkv.v1.HeartbeatRequest.$Properties;
        }

        /**
         * Properties of a ReplicaAlarm.
         * @deprecated Use ringkv.v1.ReplicaAlarm.$Properties instead.
         */
        interface IReplicaAlarm extends ringkv.v1.ReplicaAlarm.$Properties {
        }

        /** Represents a ReplicaAlarm. */
        class ReplicaAlarm {

            /**
             * Constructs a new ReplicaAlarm.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ReplicaAlarm.$Properties);

            /** ReplicaAlarm shard. */
            shard: number;

            /** ReplicaAlarm node. */
            node: number;

            /** ReplicaAlarm text. */
            text: string;

            /** ReplicaAlarm kind. */
            kind: string;

            /**
             * Encodes the specified ReplicaAlarm message. Does not implicitly {@link ringkv.v1.ReplicaAlarm.verify|verify} messages.
             * @param message ReplicaAlarm message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ReplicaAlarm.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReplicaAlarm message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ReplicaAlarm & ringkv.v1.ReplicaAlarm.$Shape} ReplicaAlarm
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ReplicaAlarm & ringkv.v1.ReplicaAlarm.$Shape;
        }

        namespace ReplicaAlarm {

            /** Properties of a ReplicaAlarm. */
            interface $Properties {

                /** ReplicaAlarm shard */
                shard?: (number|null);

                /** ReplicaAlarm node */
                node?: (number|null);

                /** ReplicaAlarm text */
                text?: (string|null);

                /** ReplicaAlarm kind */
                kind?: (string|null);

            }

            /** Shape of a ReplicaAlarm. */
            type $Shape = ringkv.v1.ReplicaAlarm.$Properties;
        }

        /**
         * Properties of a HeartbeatResponse.
         * @deprecated Use ringkv.v1.HeartbeatResponse.$Properties instead.
         */
        interface IHeartbeatResponse extends ringkv.v1.HeartbeatResponse.$Properties {
        }

        /** Represents a HeartbeatResponse. */
        class HeartbeatResponse {

            /**
             * Constructs a new HeartbeatResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.HeartbeatResponse.$Properties);

            /** HeartbeatResponse notLeader. */
            notLeader: boolean;

            /** HeartbeatResponse leader. */
            leader: number;

            /** HeartbeatResponse wantFull. */
            wantFull: boolean;

            /** HeartbeatResponse certain. */
            certain: boolean;

            /** HeartbeatResponse identity. */
            identity: string;

            /** HeartbeatResponse wallMicros. */
            wallMicros: number;

            /** HeartbeatResponse mapVersion. */
            mapVersion: number;

            /** HeartbeatResponse refusal. */
            refusal: string;

            /** HeartbeatResponse refusalCode. */
            refusalCode: number;

            /**
             * Encodes the specified HeartbeatResponse message. Does not implicitly {@link ringkv.v1.HeartbeatResponse.verify|verify} messages.
             * @param message HeartbeatResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.HeartbeatResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a HeartbeatResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.HeartbeatResponse & ringkv.v1.HeartbeatResponse.$Shape} HeartbeatResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.HeartbeatResponse & ringkv.v1.HeartbeatResponse.$Shape;
        }

        namespace HeartbeatResponse {

            /** Properties of a HeartbeatResponse. */
            interface $Properties {

                /** HeartbeatResponse notLeader */
                notLeader?: (boolean|null);

                /** HeartbeatResponse leader */
                leader?: (number|null);

                /** HeartbeatResponse wantFull */
                wantFull?: (boolean|null);

                /** HeartbeatResponse certain */
                certain?: (boolean|null);

                /** HeartbeatResponse identity */
                identity?: (string|null);

                /** HeartbeatResponse wallMicros */
                wallMicros?: (number|null);

                /** HeartbeatResponse mapVersion */
                mapVersion?: (number|null);

                /** HeartbeatResponse refusal */
                refusal?: (string|null);

                /** HeartbeatResponse refusalCode */
                refusalCode?: (number|null);

            }

            /** Shape of a HeartbeatResponse. */
            type $Shape = ringkv.v1.HeartbeatResponse.$Properties;
        }

        /**
         * Properties of a NodeAddress.
         * @deprecated Use ringkv.v1.NodeAddress.$Properties instead.
         */
        interface INodeAddress extends ringkv.v1.NodeAddress.$Properties {
        }

        /** Represents a NodeAddress. */
        class NodeAddress {

            /**
             * Constructs a new NodeAddress.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.NodeAddress.$Properties);

            /** NodeAddress node. */
            node: number;

            /** NodeAddress address. */
            address: string;

            /** NodeAddress bootCounter. */
            bootCounter: number;

            /**
             * Encodes the specified NodeAddress message. Does not implicitly {@link ringkv.v1.NodeAddress.verify|verify} messages.
             * @param message NodeAddress message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.NodeAddress.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a NodeAddress message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.NodeAddress & ringkv.v1.NodeAddress.$Shape} NodeAddress
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.NodeAddress & ringkv.v1.NodeAddress.$Shape;
        }

        namespace NodeAddress {

            /** Properties of a NodeAddress. */
            interface $Properties {

                /** NodeAddress node */
                node?: (number|null);

                /** NodeAddress address */
                address?: (string|null);

                /** NodeAddress bootCounter */
                bootCounter?: (number|null);

            }

            /** Shape of a NodeAddress. */
            type $Shape = ringkv.v1.NodeAddress.$Properties;
        }

        /**
         * Properties of a Contacts.
         * @deprecated Use ringkv.v1.Contacts.$Properties instead.
         */
        interface IContacts extends ringkv.v1.Contacts.$Properties {
        }

        /** Represents a Contacts. */
        class Contacts {

            /**
             * Constructs a new Contacts.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.Contacts.$Properties);

            /** Contacts placement. */
            placement: number[];

            /** Contacts nodes. */
            nodes: ringkv.v1.NodeAddress.$Properties[];

            /**
             * Encodes the specified Contacts message. Does not implicitly {@link ringkv.v1.Contacts.verify|verify} messages.
             * @param message Contacts message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.Contacts.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Contacts message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.Contacts & ringkv.v1.Contacts.$Shape} Contacts
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.Contacts & ringkv.v1.Contacts.$Shape;
        }

        namespace Contacts {

            /** Properties of a Contacts. */
            interface $Properties {

                /** Contacts placement */
                placement?: (number[]|null);

                /** Contacts nodes */
                nodes?: (ringkv.v1.NodeAddress.$Properties[]|null);

            }

            /** Shape of a Contacts. */
            type $Shape = ringkv.v1.Contacts.$Properties;
        }

        /**
         * Properties of a JoinRequest.
         * @deprecated Use ringkv.v1.JoinRequest.$Properties instead.
         */
        interface IJoinRequest extends ringkv.v1.JoinRequest.$Properties {
        }

        /** Represents a JoinRequest. */
        class JoinRequest {

            /**
             * Constructs a new JoinRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.JoinRequest.$Properties);

            /** JoinRequest clusterId. */
            clusterId: string;

            /** JoinRequest identity. */
            identity: string;

            /** JoinRequest node. */
            node: number;

            /** JoinRequest protocol. */
            protocol: number;

            /** JoinRequest bootCounter. */
            bootCounter: number;

            /** JoinRequest bootId. */
            bootId: string;

            /** JoinRequest address. */
            address: string;

            /** JoinRequest httpAddress. */
            httpAddress: string;

            /** JoinRequest labels. */
            labels: { [k: string]: string };

            /** JoinRequest capacity. */
            capacity: number;

            /** JoinRequest version. */
            version: string;

            /** JoinRequest listening. */
            listening: boolean;

            /** JoinRequest oldestVersion. */
            oldestVersion: number;

            /** JoinRequest newestVersion. */
            newestVersion: number;

            /**
             * Encodes the specified JoinRequest message. Does not implicitly {@link ringkv.v1.JoinRequest.verify|verify} messages.
             * @param message JoinRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.JoinRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a JoinRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.JoinRequest & ringkv.v1.JoinRequest.$Shape} JoinRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.JoinRequest & ringkv.v1.JoinRequest.$Shape;
        }

        namespace JoinRequest {

            /** Properties of a JoinRequest. */
            interface $Properties {

                /** JoinRequest clusterId */
                clusterId?: (string|null);

                /** JoinRequest identity */
                identity?: (string|null);

                /** JoinRequest node */
                node?: (number|null);

                /** JoinRequest protocol */
                protocol?: (number|null);

                /** JoinRequest bootCounter */
                bootCounter?: (number|null);

                /** JoinRequest bootId */
                bootId?: (string|null);

                /** JoinRequest address */
                address?: (string|null);

                /** JoinRequest httpAddress */
                httpAddress?: (string|null);

                /** JoinRequest labels */
                labels?: ({ [k: string]: string }|null);

                /** JoinRequest capacity */
                capacity?: (number|null);

                /** JoinRequest version */
                version?: (string|null);

                /** JoinRequest listening */
                listening?: (boolean|null);

                /** JoinRequest oldestVersion */
                oldestVersion?: (number|null);

                /** JoinRequest newestVersion */
                newestVersion?: (number|null);

            }

            /** Shape of a JoinRequest. */
            type $Shape = ringkv.v1.JoinRequest.$Properties;
        }

        /**
         * Properties of a JoinResponse.
         * @deprecated Use ringkv.v1.JoinResponse.$Properties instead.
         */
        interface IJoinResponse extends ringkv.v1.JoinResponse.$Properties {
        }

        /** Represents a JoinResponse. */
        class JoinResponse {

            /**
             * Constructs a new JoinResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.JoinResponse.$Properties);

            /** JoinResponse clusterId. */
            clusterId: string;

            /** JoinResponse node. */
            node: number;

            /** JoinResponse contacts. */
            contacts?: (ringkv.v1.Contacts.$Properties|null);

            /** JoinResponse refusalCode. */
            refusalCode: number;

            /** JoinResponse refusal. */
            refusal: string;

            /**
             * Encodes the specified JoinResponse message. Does not implicitly {@link ringkv.v1.JoinResponse.verify|verify} messages.
             * @param message JoinResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.JoinResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a JoinResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.JoinResponse & ringkv.v1.JoinResponse.$Shape} JoinResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.JoinResponse & ringkv.v1.JoinResponse.$Shape;
        }

        namespace JoinResponse {

            /** Properties of a JoinResponse. */
            interface $Properties {

                /** JoinResponse clusterId */
                clusterId?: (string|null);

                /** JoinResponse node */
                node?: (number|null);

                /** JoinResponse contacts */
                contacts?: (ringkv.v1.Contacts.$Properties|null);

                /** JoinResponse refusalCode */
                refusalCode?: (number|null);

                /** JoinResponse refusal */
                refusal?: (string|null);

            }

            /** Shape of a JoinResponse. */
            type $Shape = ringkv.v1.JoinResponse.$Properties;
        }

        /**
         * Properties of a MeetRequest.
         * @deprecated Use ringkv.v1.MeetRequest.$Properties instead.
         */
        interface IMeetRequest extends ringkv.v1.MeetRequest.$Properties {
        }

        /** Represents a MeetRequest. */
        class MeetRequest {

            /**
             * Constructs a new MeetRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.MeetRequest.$Properties);

            /** MeetRequest clusterId. */
            clusterId: string;

            /** MeetRequest contacts. */
            contacts?: (ringkv.v1.Contacts.$Properties|null);

            /**
             * Encodes the specified MeetRequest message. Does not implicitly {@link ringkv.v1.MeetRequest.verify|verify} messages.
             * @param message MeetRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.MeetRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a MeetRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.MeetRequest & ringkv.v1.MeetRequest.$Shape} MeetRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.MeetRequest & ringkv.v1.MeetRequest.$Shape;
        }

        namespace MeetRequest {

            /** Properties of a MeetRequest. */
            interface $Properties {

                /** MeetRequest clusterId */
                clusterId?: (string|null);

                /** MeetRequest contacts */
                contacts?: (ringkv.v1.Contacts.$Properties|null);

            }

            /** Shape of a MeetRequest. */
            type $Shape = ringkv.v1.MeetRequest.$Properties;
        }

        /**
         * Properties of a MeetResponse.
         * @deprecated Use ringkv.v1.MeetResponse.$Properties instead.
         */
        interface IMeetResponse extends ringkv.v1.MeetResponse.$Properties {
        }

        /** Represents a MeetResponse. */
        class MeetResponse {

            /**
             * Constructs a new MeetResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.MeetResponse.$Properties);

            /** MeetResponse contacts. */
            contacts?: (ringkv.v1.Contacts.$Properties|null);

            /**
             * Encodes the specified MeetResponse message. Does not implicitly {@link ringkv.v1.MeetResponse.verify|verify} messages.
             * @param message MeetResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.MeetResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a MeetResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.MeetResponse & ringkv.v1.MeetResponse.$Shape} MeetResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.MeetResponse & ringkv.v1.MeetResponse.$Shape;
        }

        namespace MeetResponse {

            /** Properties of a MeetResponse. */
            interface $Properties {

                /** MeetResponse contacts */
                contacts?: (ringkv.v1.Contacts.$Properties|null);

            }

            /** Shape of a MeetResponse. */
            type $Shape = ringkv.v1.MeetResponse.$Properties;
        }

        /**
         * Properties of a PlacementRequest.
         * @deprecated Use ringkv.v1.PlacementRequest.$Properties instead.
         */
        interface IPlacementRequest extends ringkv.v1.PlacementRequest.$Properties {
        }

        /** Represents a PlacementRequest. */
        class PlacementRequest {

            /**
             * Constructs a new PlacementRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.PlacementRequest.$Properties);

            /** PlacementRequest clusterId. */
            clusterId: string;

            /** PlacementRequest command. */
            command: Uint8Array;

            /** PlacementRequest to. */
            to: number;

            /**
             * Encodes the specified PlacementRequest message. Does not implicitly {@link ringkv.v1.PlacementRequest.verify|verify} messages.
             * @param message PlacementRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.PlacementRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PlacementRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.PlacementRequest & ringkv.v1.PlacementRequest.$Shape} PlacementRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.PlacementRequest & ringkv.v1.PlacementRequest.$Shape;
        }

        namespace PlacementRequest {

            /** Properties of a PlacementRequest. */
            interface $Properties {

                /** PlacementRequest clusterId */
                clusterId?: (string|null);

                /** PlacementRequest command */
                command?: (Uint8Array|null);

                /** PlacementRequest to */
                to?: (number|null);

            }

            /** Shape of a PlacementRequest. */
            type $Shape = ringkv.v1.PlacementRequest.$Properties;
        }

        /**
         * Properties of a PlacementResponse.
         * @deprecated Use ringkv.v1.PlacementResponse.$Properties instead.
         */
        interface IPlacementResponse extends ringkv.v1.PlacementResponse.$Properties {
        }

        /** Represents a PlacementResponse. */
        class PlacementResponse {

            /**
             * Constructs a new PlacementResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.PlacementResponse.$Properties);

            /** PlacementResponse reply. */
            reply: Uint8Array;

            /** PlacementResponse notLeader. */
            notLeader: boolean;

            /** PlacementResponse leader. */
            leader: number;

            /**
             * Encodes the specified PlacementResponse message. Does not implicitly {@link ringkv.v1.PlacementResponse.verify|verify} messages.
             * @param message PlacementResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.PlacementResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PlacementResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.PlacementResponse & ringkv.v1.PlacementResponse.$Shape} PlacementResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.PlacementResponse & ringkv.v1.PlacementResponse.$Shape;
        }

        namespace PlacementResponse {

            /** Properties of a PlacementResponse. */
            interface $Properties {

                /** PlacementResponse reply */
                reply?: (Uint8Array|null);

                /** PlacementResponse notLeader */
                notLeader?: (boolean|null);

                /** PlacementResponse leader */
                leader?: (number|null);

            }

            /** Shape of a PlacementResponse. */
            type $Shape = ringkv.v1.PlacementResponse.$Properties;
        }

        /**
         * Properties of a ReportsRequest.
         * @deprecated Use ringkv.v1.ReportsRequest.$Properties instead.
         */
        interface IReportsRequest extends ringkv.v1.ReportsRequest.$Properties {
        }

        /** Represents a ReportsRequest. */
        class ReportsRequest {

            /**
             * Constructs a new ReportsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ReportsRequest.$Properties);

            /** ReportsRequest clusterId. */
            clusterId: string;

            /** ReportsRequest to. */
            to: number;

            /**
             * Encodes the specified ReportsRequest message. Does not implicitly {@link ringkv.v1.ReportsRequest.verify|verify} messages.
             * @param message ReportsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ReportsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReportsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ReportsRequest & ringkv.v1.ReportsRequest.$Shape} ReportsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ReportsRequest & ringkv.v1.ReportsRequest.$Shape;
        }

        namespace ReportsRequest {

            /** Properties of a ReportsRequest. */
            interface $Properties {

                /** ReportsRequest clusterId */
                clusterId?: (string|null);

                /** ReportsRequest to */
                to?: (number|null);

            }

            /** Shape of a ReportsRequest. */
            type $Shape = ringkv.v1.ReportsRequest.$Properties;
        }

        /**
         * Properties of a NodeReport.
         * @deprecated Use ringkv.v1.NodeReport.$Properties instead.
         */
        interface INodeReport extends ringkv.v1.NodeReport.$Properties {
        }

        /** Represents a NodeReport. */
        class NodeReport {

            /**
             * Constructs a new NodeReport.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.NodeReport.$Properties);

            /** NodeReport node. */
            node: number;

            /** NodeReport diskFreeBytes. */
            diskFreeBytes: number;

            /** NodeReport diskTotalBytes. */
            diskTotalBytes: number;

            /** NodeReport memoryBytes. */
            memoryBytes: number;

            /** NodeReport uptimeSeconds. */
            uptimeSeconds: number;

            /** NodeReport diskReserveBytes. */
            diskReserveBytes: number;

            /** NodeReport memoryLimitBytes. */
            memoryLimitBytes: number;

            /** NodeReport stopping. */
            stopping: boolean;

            /** NodeReport diskFull. */
            diskFull: boolean;

            /** NodeReport diskStalled. */
            diskStalled: boolean;

            /** NodeReport resting. */
            resting: boolean;

            /** NodeReport alarms. */
            alarms: ringkv.v1.ReplicaAlarm.$Properties[];

            /** NodeReport bootCounter. */
            bootCounter: number;

            /** NodeReport oldestVersion. */
            oldestVersion: number;

            /** NodeReport newestVersion. */
            newestVersion: number;

            /**
             * Encodes the specified NodeReport message. Does not implicitly {@link ringkv.v1.NodeReport.verify|verify} messages.
             * @param message NodeReport message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.NodeReport.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a NodeReport message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.NodeReport & ringkv.v1.NodeReport.$Shape} NodeReport
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.NodeReport & ringkv.v1.NodeReport.$Shape;
        }

        namespace NodeReport {

            /** Properties of a NodeReport. */
            interface $Properties {

                /** NodeReport node */
                node?: (number|null);

                /** NodeReport diskFreeBytes */
                diskFreeBytes?: (number|null);

                /** NodeReport diskTotalBytes */
                diskTotalBytes?: (number|null);

                /** NodeReport memoryBytes */
                memoryBytes?: (number|null);

                /** NodeReport uptimeSeconds */
                uptimeSeconds?: (number|null);

                /** NodeReport diskReserveBytes */
                diskReserveBytes?: (number|null);

                /** NodeReport memoryLimitBytes */
                memoryLimitBytes?: (number|null);

                /** NodeReport stopping */
                stopping?: (boolean|null);

                /** NodeReport diskFull */
                diskFull?: (boolean|null);

                /** NodeReport diskStalled */
                diskStalled?: (boolean|null);

                /** NodeReport resting */
                resting?: (boolean|null);

                /** NodeReport alarms */
                alarms?: (ringkv.v1.ReplicaAlarm.$Properties[]|null);

                /** NodeReport bootCounter */
                bootCounter?: (number|null);

                /** NodeReport oldestVersion */
                oldestVersion?: (number|null);

                /** NodeReport newestVersion */
                newestVersion?: (number|null);

            }

            /** Shape of a NodeReport. */
            type $Shape = ringkv.v1.NodeReport.$Properties;
        }

        /**
         * Properties of a RefusedNode.
         * @deprecated Use ringkv.v1.RefusedNode.$Properties instead.
         */
        interface IRefusedNode extends ringkv.v1.RefusedNode.$Properties {
        }

        /** Represents a RefusedNode. */
        class RefusedNode {

            /**
             * Constructs a new RefusedNode.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RefusedNode.$Properties);

            /** RefusedNode node. */
            node: number;

            /** RefusedNode address. */
            address: string;

            /** RefusedNode reason. */
            reason: string;

            /**
             * Encodes the specified RefusedNode message. Does not implicitly {@link ringkv.v1.RefusedNode.verify|verify} messages.
             * @param message RefusedNode message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RefusedNode.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RefusedNode message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RefusedNode & ringkv.v1.RefusedNode.$Shape} RefusedNode
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RefusedNode & ringkv.v1.RefusedNode.$Shape;
        }

        namespace RefusedNode {

            /** Properties of a RefusedNode. */
            interface $Properties {

                /** RefusedNode node */
                node?: (number|null);

                /** RefusedNode address */
                address?: (string|null);

                /** RefusedNode reason */
                reason?: (string|null);

            }

            /** Shape of a RefusedNode. */
            type $Shape = ringkv.v1.RefusedNode.$Properties;
        }

        /**
         * Properties of a ShardSize.
         * @deprecated Use ringkv.v1.ShardSize.$Properties instead.
         */
        interface IShardSize extends ringkv.v1.ShardSize.$Properties {
        }

        /** Represents a ShardSize. */
        class ShardSize {

            /**
             * Constructs a new ShardSize.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ShardSize.$Properties);

            /** ShardSize shard. */
            shard: number;

            /** ShardSize approximateBytes. */
            approximateBytes: number;

            /** ShardSize usage. */
            usage: ringkv.v1.KeyspaceUse.$Properties[];

            /**
             * Encodes the specified ShardSize message. Does not implicitly {@link ringkv.v1.ShardSize.verify|verify} messages.
             * @param message ShardSize message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ShardSize.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShardSize message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ShardSize & ringkv.v1.ShardSize.$Shape} ShardSize
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ShardSize & ringkv.v1.ShardSize.$Shape;
        }

        namespace ShardSize {

            /** Properties of a ShardSize. */
            interface $Properties {

                /** ShardSize shard */
                shard?: (number|null);

                /** ShardSize approximateBytes */
                approximateBytes?: (number|null);

                /** ShardSize usage */
                usage?: (ringkv.v1.KeyspaceUse.$Properties[]|null);

            }

            /** Shape of a ShardSize. */
            type $Shape = ringkv.v1.ShardSize.$Properties;
        }

        /**
         * Properties of a KeyspaceGrowth.
         * @deprecated Use ringkv.v1.KeyspaceGrowth.$Properties instead.
         */
        interface IKeyspaceGrowth extends ringkv.v1.KeyspaceGrowth.$Properties {
        }

        /** Represents a KeyspaceGrowth. */
        class KeyspaceGrowth {

            /**
             * Constructs a new KeyspaceGrowth.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.KeyspaceGrowth.$Properties);

            /** KeyspaceGrowth keyspace. */
            keyspace: number;

            /** KeyspaceGrowth bytes. */
            bytes: number;

            /** KeyspaceGrowth seconds. */
            seconds: number;

            /**
             * Encodes the specified KeyspaceGrowth message. Does not implicitly {@link ringkv.v1.KeyspaceGrowth.verify|verify} messages.
             * @param message KeyspaceGrowth message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.KeyspaceGrowth.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a KeyspaceGrowth message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.KeyspaceGrowth & ringkv.v1.KeyspaceGrowth.$Shape} KeyspaceGrowth
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.KeyspaceGrowth & ringkv.v1.KeyspaceGrowth.$Shape;
        }

        namespace KeyspaceGrowth {

            /** Properties of a KeyspaceGrowth. */
            interface $Properties {

                /** KeyspaceGrowth keyspace */
                keyspace?: (number|null);

                /** KeyspaceGrowth bytes */
                bytes?: (number|null);

                /** KeyspaceGrowth seconds */
                seconds?: (number|null);

            }

            /** Shape of a KeyspaceGrowth. */
            type $Shape = ringkv.v1.KeyspaceGrowth.$Properties;
        }

        /**
         * Properties of a ReportsResponse.
         * @deprecated Use ringkv.v1.ReportsResponse.$Properties instead.
         */
        interface IReportsResponse extends ringkv.v1.ReportsResponse.$Properties {
        }

        /** Represents a ReportsResponse. */
        class ReportsResponse {

            /**
             * Constructs a new ReportsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.ReportsResponse.$Properties);

            /** ReportsResponse notLeader. */
            notLeader: boolean;

            /** ReportsResponse leader. */
            leader: number;

            /** ReportsResponse nodes. */
            nodes: ringkv.v1.NodeReport.$Properties[];

            /** ReportsResponse shards. */
            shards: ringkv.v1.ShardSize.$Properties[];

            /** ReportsResponse refused. */
            refused: ringkv.v1.RefusedNode.$Properties[];

            /** ReportsResponse replicasWanted. */
            replicasWanted: number;

            /** ReportsResponse growth. */
            growth: ringkv.v1.KeyspaceGrowth.$Properties[];

            /**
             * Encodes the specified ReportsResponse message. Does not implicitly {@link ringkv.v1.ReportsResponse.verify|verify} messages.
             * @param message ReportsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.ReportsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReportsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.ReportsResponse & ringkv.v1.ReportsResponse.$Shape} ReportsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.ReportsResponse & ringkv.v1.ReportsResponse.$Shape;
        }

        namespace ReportsResponse {

            /** Properties of a ReportsResponse. */
            interface $Properties {

                /** ReportsResponse notLeader */
                notLeader?: (boolean|null);

                /** ReportsResponse leader */
                leader?: (number|null);

                /** ReportsResponse nodes */
                nodes?: (ringkv.v1.NodeReport.$Properties[]|null);

                /** ReportsResponse shards */
                shards?: (ringkv.v1.ShardSize.$Properties[]|null);

                /** ReportsResponse refused */
                refused?: (ringkv.v1.RefusedNode.$Properties[]|null);

                /** ReportsResponse replicasWanted */
                replicasWanted?: (number|null);

                /** ReportsResponse growth */
                growth?: (ringkv.v1.KeyspaceGrowth.$Properties[]|null);

            }

            /** Shape of a ReportsResponse. */
            type $Shape = ringkv.v1.ReportsResponse.$Properties;
        }

        /**
         * Properties of a KeyPlace.
         * @deprecated Use ringkv.v1.KeyPlace.$Properties instead.
         */
        interface IKeyPlace extends ringkv.v1.KeyPlace.$Properties {
        }

        /** Represents a KeyPlace. */
        class KeyPlace {

            /**
             * Constructs a new KeyPlace.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.KeyPlace.$Properties);

            /** KeyPlace token. */
            token: number;

            /** KeyPlace key. */
            key: Uint8Array;

            /**
             * Encodes the specified KeyPlace message. Does not implicitly {@link ringkv.v1.KeyPlace.verify|verify} messages.
             * @param message KeyPlace message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.KeyPlace.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a KeyPlace message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.KeyPlace & ringkv.v1.KeyPlace.$Shape} KeyPlace
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.KeyPlace & ringkv.v1.KeyPlace.$Shape;
        }

        namespace KeyPlace {

            /** Properties of a KeyPlace. */
            interface $Properties {

                /** KeyPlace token */
                token?: (number|null);

                /** KeyPlace key */
                key?: (Uint8Array|null);

            }

            /** Shape of a KeyPlace. */
            type $Shape = ringkv.v1.KeyPlace.$Properties;
        }

        /**
         * Properties of a DigestRequest.
         * @deprecated Use ringkv.v1.DigestRequest.$Properties instead.
         */
        interface IDigestRequest extends ringkv.v1.DigestRequest.$Properties {
        }

        /** Represents a DigestRequest. */
        class DigestRequest {

            /**
             * Constructs a new DigestRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.DigestRequest.$Properties);

            /** DigestRequest clusterId. */
            clusterId: string;

            /** DigestRequest to. */
            to: number;

            /** DigestRequest shard. */
            shard: number;

            /** DigestRequest rangeEpoch. */
            rangeEpoch: number;

            /** DigestRequest index. */
            index: number;

            /** DigestRequest settledAt. */
            settledAt: number;

            /** DigestRequest collectedUpTo. */
            collectedUpTo: number;

            /** DigestRequest keyspace. */
            keyspace: number;

            /** DigestRequest start. */
            start?: (ringkv.v1.KeyPlace.$Properties|null);

            /** DigestRequest end. */
            end?: (ringkv.v1.KeyPlace.$Properties|null);

            /** DigestRequest cutBytes. */
            cutBytes: number;

            /**
             * Encodes the specified DigestRequest message. Does not implicitly {@link ringkv.v1.DigestRequest.verify|verify} messages.
             * @param message DigestRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.DigestRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DigestRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.DigestRequest & ringkv.v1.DigestRequest.$Shape} DigestRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.DigestRequest & ringkv.v1.DigestRequest.$Shape;
        }

        namespace DigestRequest {

            /** Properties of a DigestRequest. */
            interface $Properties {

                /** DigestRequest clusterId */
                clusterId?: (string|null);

                /** DigestRequest to */
                to?: (number|null);

                /** DigestRequest shard */
                shard?: (number|null);

                /** DigestRequest rangeEpoch */
                rangeEpoch?: (number|null);

                /** DigestRequest index */
                index?: (number|null);

                /** DigestRequest settledAt */
                settledAt?: (number|null);

                /** DigestRequest collectedUpTo */
                collectedUpTo?: (number|null);

                /** DigestRequest keyspace */
                keyspace?: (number|null);

                /** DigestRequest start */
                start?: (ringkv.v1.KeyPlace.$Properties|null);

                /** DigestRequest end */
                end?: (ringkv.v1.KeyPlace.$Properties|null);

                /** DigestRequest cutBytes */
                cutBytes?: (number|null);

            }

            /** Shape of a DigestRequest. */
            type $Shape = ringkv.v1.DigestRequest.$Properties;
        }

        /**
         * Properties of a DigestResponse.
         * @deprecated Use ringkv.v1.DigestResponse.$Properties instead.
         */
        interface IDigestResponse extends ringkv.v1.DigestResponse.$Properties {
        }

        /** Represents a DigestResponse. */
        class DigestResponse {

            /**
             * Constructs a new DigestResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.DigestResponse.$Properties);

            /** DigestResponse kind. */
            kind: string;

            /** DigestResponse digest. */
            digest: string;

            /** DigestResponse versions. */
            versions: number;

            /** DigestResponse bytes. */
            bytes: number;

            /** DigestResponse end. */
            end?: (ringkv.v1.KeyPlace.$Properties|null);

            /** DigestResponse first. */
            first?: (ringkv.v1.KeyPlace.$Properties|null);

            /** DigestResponse last. */
            last?: (ringkv.v1.KeyPlace.$Properties|null);

            /**
             * Encodes the specified DigestResponse message. Does not implicitly {@link ringkv.v1.DigestResponse.verify|verify} messages.
             * @param message DigestResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.DigestResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DigestResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.DigestResponse & ringkv.v1.DigestResponse.$Shape} DigestResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.DigestResponse & ringkv.v1.DigestResponse.$Shape;
        }

        namespace DigestResponse {

            /** Properties of a DigestResponse. */
            interface $Properties {

                /** DigestResponse kind */
                kind?: (string|null);

                /** DigestResponse digest */
                digest?: (string|null);

                /** DigestResponse versions */
                versions?: (number|null);

                /** DigestResponse bytes */
                bytes?: (number|null);

                /** DigestResponse end */
                end?: (ringkv.v1.KeyPlace.$Properties|null);

                /** DigestResponse first */
                first?: (ringkv.v1.KeyPlace.$Properties|null);

                /** DigestResponse last */
                last?: (ringkv.v1.KeyPlace.$Properties|null);

            }

            /** Shape of a DigestResponse. */
            type $Shape = ringkv.v1.DigestResponse.$Properties;
        }

        /**
         * Properties of a SurvivorRequest.
         * @deprecated Use ringkv.v1.SurvivorRequest.$Properties instead.
         */
        interface ISurvivorRequest extends ringkv.v1.SurvivorRequest.$Properties {
        }

        /** Represents a SurvivorRequest. */
        class SurvivorRequest {

            /**
             * Constructs a new SurvivorRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.SurvivorRequest.$Properties);

            /** SurvivorRequest clusterId. */
            clusterId: string;

            /** SurvivorRequest to. */
            to: number;

            /** SurvivorRequest shard. */
            shard: number;

            /**
             * Encodes the specified SurvivorRequest message. Does not implicitly {@link ringkv.v1.SurvivorRequest.verify|verify} messages.
             * @param message SurvivorRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.SurvivorRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SurvivorRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.SurvivorRequest & ringkv.v1.SurvivorRequest.$Shape} SurvivorRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.SurvivorRequest & ringkv.v1.SurvivorRequest.$Shape;
        }

        namespace SurvivorRequest {

            /** Properties of a SurvivorRequest. */
            interface $Properties {

                /** SurvivorRequest clusterId */
                clusterId?: (string|null);

                /** SurvivorRequest to */
                to?: (number|null);

                /** SurvivorRequest shard */
                shard?: (number|null);

            }

            /** Shape of a SurvivorRequest. */
            type $Shape = ringkv.v1.SurvivorRequest.$Properties;
        }

        /**
         * Properties of a CheckReplicasRequest.
         * @deprecated Use ringkv.v1.CheckReplicasRequest.$Properties instead.
         */
        interface ICheckReplicasRequest extends ringkv.v1.CheckReplicasRequest.$Properties {
        }

        /** Represents a CheckReplicasRequest. */
        class CheckReplicasRequest {

            /**
             * Constructs a new CheckReplicasRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.CheckReplicasRequest.$Properties);

            /** CheckReplicasRequest clusterId. */
            clusterId: string;

            /** CheckReplicasRequest to. */
            to: number;

            /** CheckReplicasRequest shard. */
            shard: number;

            /** CheckReplicasRequest check. */
            check: number;

            /**
             * Encodes the specified CheckReplicasRequest message. Does not implicitly {@link ringkv.v1.CheckReplicasRequest.verify|verify} messages.
             * @param message CheckReplicasRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.CheckReplicasRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a CheckReplicasRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.CheckReplicasRequest & ringkv.v1.CheckReplicasRequest.$Shape} CheckReplicasRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.CheckReplicasRequest & ringkv.v1.CheckReplicasRequest.$Shape;
        }

        namespace CheckReplicasRequest {

            /** Properties of a CheckReplicasRequest. */
            interface $Properties {

                /** CheckReplicasRequest clusterId */
                clusterId?: (string|null);

                /** CheckReplicasRequest to */
                to?: (number|null);

                /** CheckReplicasRequest shard */
                shard?: (number|null);

                /** CheckReplicasRequest check */
                check?: (number|null);

            }

            /** Shape of a CheckReplicasRequest. */
            type $Shape = ringkv.v1.CheckReplicasRequest.$Properties;
        }

        /**
         * Properties of a RaftHello.
         * @deprecated Use ringkv.v1.RaftHello.$Properties instead.
         */
        interface IRaftHello extends ringkv.v1.RaftHello.$Properties {
        }

        /** Represents a RaftHello. */
        class RaftHello {

            /**
             * Constructs a new RaftHello.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RaftHello.$Properties);

            /** RaftHello clusterId. */
            clusterId: string;

            /** RaftHello node. */
            node: number;

            /** RaftHello bootId. */
            bootId: string;

            /** RaftHello to. */
            to: number;

            /** RaftHello address. */
            address: string;

            /**
             * Encodes the specified RaftHello message. Does not implicitly {@link ringkv.v1.RaftHello.verify|verify} messages.
             * @param message RaftHello message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RaftHello.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RaftHello message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RaftHello & ringkv.v1.RaftHello.$Shape} RaftHello
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RaftHello & ringkv.v1.RaftHello.$Shape;
        }

        namespace RaftHello {

            /** Properties of a RaftHello. */
            interface $Properties {

                /** RaftHello clusterId */
                clusterId?: (string|null);

                /** RaftHello node */
                node?: (number|null);

                /** RaftHello bootId */
                bootId?: (string|null);

                /** RaftHello to */
                to?: (number|null);

                /** RaftHello address */
                address?: (string|null);

            }

            /** Shape of a RaftHello. */
            type $Shape = ringkv.v1.RaftHello.$Properties;
        }

        /**
         * Properties of a RaftFrame.
         * @deprecated Use ringkv.v1.RaftFrame.$Properties instead.
         */
        interface IRaftFrame extends ringkv.v1.RaftFrame.$Properties {
        }

        /** Represents a RaftFrame. */
        class RaftFrame {

            /**
             * Constructs a new RaftFrame.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RaftFrame.$Properties);

            /** RaftFrame messages. */
            messages: ringkv.v1.RaftMessage.$Properties[];

            /** RaftFrame clock. */
            clock: number;

            /** RaftFrame bootId. */
            bootId: string;

            /** RaftFrame beats. */
            beats: ringkv.v1.RaftBeat.$Properties[];

            /**
             * Encodes the specified RaftFrame message. Does not implicitly {@link ringkv.v1.RaftFrame.verify|verify} messages.
             * @param message RaftFrame message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RaftFrame.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RaftFrame message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RaftFrame & ringkv.v1.RaftFrame.$Shape} RaftFrame
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RaftFrame & ringkv.v1.RaftFrame.$Shape;
        }

        namespace RaftFrame {

            /** Properties of a RaftFrame. */
            interface $Properties {

                /** RaftFrame messages */
                messages?: (ringkv.v1.RaftMessage.$Properties[]|null);

                /** RaftFrame clock */
                clock?: (number|null);

                /** RaftFrame bootId */
                bootId?: (string|null);

                /** RaftFrame beats */
                beats?: (ringkv.v1.RaftBeat.$Properties[]|null);

            }

            /** Shape of a RaftFrame. */
            type $Shape = ringkv.v1.RaftFrame.$Properties;
        }

        /**
         * Properties of a RaftBeat.
         * @deprecated Use ringkv.v1.RaftBeat.$Properties instead.
         */
        interface IRaftBeat extends ringkv.v1.RaftBeat.$Properties {
        }

        /** Represents a RaftBeat. */
        class RaftBeat {

            /**
             * Constructs a new RaftBeat.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RaftBeat.$Properties);

            /** RaftBeat bootId. */
            bootId: string;

            /** RaftBeat heartbeats. */
            heartbeats?: (ringkv.v1.RaftHeartbeats.$Properties|null);

            /** RaftBeat answers. */
            answers?: (ringkv.v1.RaftHeartbeats.$Properties|null);

            /** RaftBeat stopping. */
            stopping: boolean;

            /** RaftBeat diskFull. */
            diskFull: boolean;

            /** RaftBeat diskStalled. */
            diskStalled: boolean;

            /** RaftBeat resting. */
            resting: boolean;

            /** RaftBeat news. */
            news?: (ringkv.v1.LeadershipNews.$Properties|null);

            /** RaftBeat clock. */
            clock?: (ringkv.v1.RaftClock.$Properties|null);

            /** RaftBeat era. */
            era: number;

            /** RaftBeat pause. */
            pause: number;

            /** RaftBeat close. */
            close: boolean;

            /**
             * Encodes the specified RaftBeat message. Does not implicitly {@link ringkv.v1.RaftBeat.verify|verify} messages.
             * @param message RaftBeat message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RaftBeat.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RaftBeat message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RaftBeat & ringkv.v1.RaftBeat.$Shape} RaftBeat
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RaftBeat & ringkv.v1.RaftBeat.$Shape;
        }

        namespace RaftBeat {

            /** Properties of a RaftBeat. */
            interface $Properties {

                /** RaftBeat bootId */
                bootId?: (string|null);

                /** RaftBeat heartbeats */
                heartbeats?: (ringkv.v1.RaftHeartbeats.$Properties|null);

                /** RaftBeat answers */
                answers?: (ringkv.v1.RaftHeartbeats.$Properties|null);

                /** RaftBeat stopping */
                stopping?: (boolean|null);

                /** RaftBeat diskFull */
                diskFull?: (boolean|null);

                /** RaftBeat diskStalled */
                diskStalled?: (boolean|null);

                /** RaftBeat resting */
                resting?: (boolean|null);

                /** RaftBeat news */
                news?: (ringkv.v1.LeadershipNews.$Properties|null);

                /** RaftBeat clock */
                clock?: (ringkv.v1.RaftClock.$Properties|null);

                /** RaftBeat era */
                era?: (number|null);

                /** RaftBeat pause */
                pause?: (number|null);

                /** RaftBeat close */
                close?: (boolean|null);

            }

            /** Shape of a RaftBeat. */
            type $Shape = ringkv.v1.RaftBeat.$Properties;
        }

        /**
         * Properties of a LeadershipNews.
         * @deprecated Use ringkv.v1.LeadershipNews.$Properties instead.
         */
        interface ILeadershipNews extends ringkv.v1.LeadershipNews.$Properties {
        }

        /** Represents a LeadershipNews. */
        class LeadershipNews {

            /**
             * Constructs a new LeadershipNews.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.LeadershipNews.$Properties);

            /** LeadershipNews shards. */
            shards: number[];

            /** LeadershipNews terms. */
            terms: number[];

            /** LeadershipNews upTo. */
            upTo: number;

            /** LeadershipNews heard. */
            heard: number;

            /** LeadershipNews heardOf. */
            heardOf: string;

            /**
             * Encodes the specified LeadershipNews message. Does not implicitly {@link ringkv.v1.LeadershipNews.verify|verify} messages.
             * @param message LeadershipNews message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.LeadershipNews.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LeadershipNews message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.LeadershipNews & ringkv.v1.LeadershipNews.$Shape} LeadershipNews
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.LeadershipNews & ringkv.v1.LeadershipNews.$Shape;
        }

        namespace LeadershipNews {

            /** Properties of a LeadershipNews. */
            interface $Properties {

                /** LeadershipNews shards */
                shards?: (number[]|null);

                /** LeadershipNews terms */
                terms?: (number[]|null);

                /** LeadershipNews upTo */
                upTo?: (number|null);

                /** LeadershipNews heard */
                heard?: (number|null);

                /** LeadershipNews heardOf */
                heardOf?: (string|null);

            }

            /** Shape of a LeadershipNews. */
            type $Shape = ringkv.v1.LeadershipNews.$Properties;
        }

        /**
         * Properties of a RaftClock.
         * @deprecated Use ringkv.v1.RaftClock.$Properties instead.
         */
        interface IRaftClock extends ringkv.v1.RaftClock.$Properties {
        }

        /** Represents a RaftClock. */
        class RaftClock {

            /**
             * Constructs a new RaftClock.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RaftClock.$Properties);

            /** RaftClock wallMicros. */
            wallMicros: number;

            /** RaftClock agreedMicros. */
            agreedMicros: number;

            /** RaftClock confirmed. */
            confirmed: boolean;

            /** RaftClock sentMicros. */
            sentMicros: number;

            /** RaftClock echoMicros. */
            echoMicros: number;

            /** RaftClock heldMicros. */
            heldMicros: number;

            /**
             * Encodes the specified RaftClock message. Does not implicitly {@link ringkv.v1.RaftClock.verify|verify} messages.
             * @param message RaftClock message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RaftClock.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RaftClock message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RaftClock & ringkv.v1.RaftClock.$Shape} RaftClock
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RaftClock & ringkv.v1.RaftClock.$Shape;
        }

        namespace RaftClock {

            /** Properties of a RaftClock. */
            interface $Properties {

                /** RaftClock wallMicros */
                wallMicros?: (number|null);

                /** RaftClock agreedMicros */
                agreedMicros?: (number|null);

                /** RaftClock confirmed */
                confirmed?: (boolean|null);

                /** RaftClock sentMicros */
                sentMicros?: (number|null);

                /** RaftClock echoMicros */
                echoMicros?: (number|null);

                /** RaftClock heldMicros */
                heldMicros?: (number|null);

            }

            /** Shape of a RaftClock. */
            type $Shape = ringkv.v1.RaftClock.$Properties;
        }

        /**
         * Properties of a RaftHeartbeats.
         * @deprecated Use ringkv.v1.RaftHeartbeats.$Properties instead.
         */
        interface IRaftHeartbeats extends ringkv.v1.RaftHeartbeats.$Properties {
        }

        /** Represents a RaftHeartbeats. */
        class RaftHeartbeats {

            /**
             * Constructs a new RaftHeartbeats.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RaftHeartbeats.$Properties);

            /** RaftHeartbeats shards. */
            shards: number[];

            /** RaftHeartbeats from. */
            from: number[];

            /** RaftHeartbeats to. */
            to: number[];

            /** RaftHeartbeats terms. */
            terms: number[];

            /** RaftHeartbeats commits. */
            commits: number[];

            /** RaftHeartbeats rounds. */
            rounds: number[];

            /** RaftHeartbeats asleep. */
            asleep: boolean[];

            /** RaftHeartbeats closed. */
            closed: number[];

            /** RaftHeartbeats closedIndexes. */
            closedIndexes: number[];

            /**
             * Encodes the specified RaftHeartbeats message. Does not implicitly {@link ringkv.v1.RaftHeartbeats.verify|verify} messages.
             * @param message RaftHeartbeats message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RaftHeartbeats.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RaftHeartbeats message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RaftHeartbeats & ringkv.v1.RaftHeartbeats.$Shape} RaftHeartbeats
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RaftHeartbeats & ringkv.v1.RaftHeartbeats.$Shape;
        }

        namespace RaftHeartbeats {

            /** Properties of a RaftHeartbeats. */
            interface $Properties {

                /** RaftHeartbeats shards */
                shards?: (number[]|null);

                /** RaftHeartbeats from */
                from?: (number[]|null);

                /** RaftHeartbeats to */
                to?: (number[]|null);

                /** RaftHeartbeats terms */
                terms?: (number[]|null);

                /** RaftHeartbeats commits */
                commits?: (number[]|null);

                /** RaftHeartbeats rounds */
                rounds?: (number[]|null);

                /** RaftHeartbeats asleep */
                asleep?: (boolean[]|null);

                /** RaftHeartbeats closed */
                closed?: (number[]|null);

                /** RaftHeartbeats closedIndexes */
                closedIndexes?: (number[]|null);

            }

            /** Shape of a RaftHeartbeats. */
            type $Shape = ringkv.v1.RaftHeartbeats.$Properties;
        }

        /**
         * Properties of a RaftEntry.
         * @deprecated Use ringkv.v1.RaftEntry.$Properties instead.
         */
        interface IRaftEntry extends ringkv.v1.RaftEntry.$Properties {
        }

        /** Represents a RaftEntry. */
        class RaftEntry {

            /**
             * Constructs a new RaftEntry.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RaftEntry.$Properties);

            /** RaftEntry term. */
            term: number;

            /** RaftEntry index. */
            index: number;

            /** RaftEntry type. */
            type: number;

            /** RaftEntry data. */
            data: Uint8Array;

            /**
             * Encodes the specified RaftEntry message. Does not implicitly {@link ringkv.v1.RaftEntry.verify|verify} messages.
             * @param message RaftEntry message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RaftEntry.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RaftEntry message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RaftEntry & ringkv.v1.RaftEntry.$Shape} RaftEntry
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RaftEntry & ringkv.v1.RaftEntry.$Shape;
        }

        namespace RaftEntry {

            /** Properties of a RaftEntry. */
            interface $Properties {

                /** RaftEntry term */
                term?: (number|null);

                /** RaftEntry index */
                index?: (number|null);

                /** RaftEntry type */
                type?: (number|null);

                /** RaftEntry data */
                data?: (Uint8Array|null);

            }

            /** Shape of a RaftEntry. */
            type $Shape = ringkv.v1.RaftEntry.$Properties;
        }

        /**
         * Properties of a RaftConfState.
         * @deprecated Use ringkv.v1.RaftConfState.$Properties instead.
         */
        interface IRaftConfState extends ringkv.v1.RaftConfState.$Properties {
        }

        /** Represents a RaftConfState. */
        class RaftConfState {

            /**
             * Constructs a new RaftConfState.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RaftConfState.$Properties);

            /** RaftConfState voters. */
            voters: number[];

            /** RaftConfState votersOutgoing. */
            votersOutgoing: number[];

            /** RaftConfState learners. */
            learners: number[];

            /** RaftConfState learnersNext. */
            learnersNext: number[];

            /** RaftConfState autoLeave. */
            autoLeave: boolean;

            /**
             * Encodes the specified RaftConfState message. Does not implicitly {@link ringkv.v1.RaftConfState.verify|verify} messages.
             * @param message RaftConfState message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RaftConfState.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RaftConfState message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RaftConfState & ringkv.v1.RaftConfState.$Shape} RaftConfState
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RaftConfState & ringkv.v1.RaftConfState.$Shape;
        }

        namespace RaftConfState {

            /** Properties of a RaftConfState. */
            interface $Properties {

                /** RaftConfState voters */
                voters?: (number[]|null);

                /** RaftConfState votersOutgoing */
                votersOutgoing?: (number[]|null);

                /** RaftConfState learners */
                learners?: (number[]|null);

                /** RaftConfState learnersNext */
                learnersNext?: (number[]|null);

                /** RaftConfState autoLeave */
                autoLeave?: (boolean|null);

            }

            /** Shape of a RaftConfState. */
            type $Shape = ringkv.v1.RaftConfState.$Properties;
        }

        /**
         * Properties of a RaftSnapshot.
         * @deprecated Use ringkv.v1.RaftSnapshot.$Properties instead.
         */
        interface IRaftSnapshot extends ringkv.v1.RaftSnapshot.$Properties {
        }

        /** Represents a RaftSnapshot. */
        class RaftSnapshot {

            /**
             * Constructs a new RaftSnapshot.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RaftSnapshot.$Properties);

            /** RaftSnapshot index. */
            index: number;

            /** RaftSnapshot term. */
            term: number;

            /** RaftSnapshot confState. */
            confState?: (ringkv.v1.RaftConfState.$Properties|null);

            /** RaftSnapshot data. */
            data: Uint8Array;

            /**
             * Encodes the specified RaftSnapshot message. Does not implicitly {@link ringkv.v1.RaftSnapshot.verify|verify} messages.
             * @param message RaftSnapshot message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RaftSnapshot.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RaftSnapshot message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RaftSnapshot & ringkv.v1.RaftSnapshot.$Shape} RaftSnapshot
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RaftSnapshot & ringkv.v1.RaftSnapshot.$Shape;
        }

        namespace RaftSnapshot {

            /** Properties of a RaftSnapshot. */
            interface $Properties {

                /** RaftSnapshot index */
                index?: (number|null);

                /** RaftSnapshot term */
                term?: (number|null);

                /** RaftSnapshot confState */
                confState?: (ringkv.v1.RaftConfState.$Properties|null);

                /** RaftSnapshot data */
                data?: (Uint8Array|null);

            }

            /** Shape of a RaftSnapshot. */
            type $Shape = ringkv.v1.RaftSnapshot.$Properties;
        }

        /**
         * Properties of a RaftMessage.
         * @deprecated Use ringkv.v1.RaftMessage.$Properties instead.
         */
        interface IRaftMessage extends ringkv.v1.RaftMessage.$Properties {
        }

        /** Represents a RaftMessage. */
        class RaftMessage {

            /**
             * Constructs a new RaftMessage.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.RaftMessage.$Properties);

            /** RaftMessage shard. */
            shard: number;

            /** RaftMessage type. */
            type: number;

            /** RaftMessage from. */
            from: number;

            /** RaftMessage to. */
            to: number;

            /** RaftMessage term. */
            term: number;

            /** RaftMessage logTerm. */
            logTerm: number;

            /** RaftMessage index. */
            index: number;

            /** RaftMessage commit. */
            commit: number;

            /** RaftMessage reject. */
            reject: boolean;

            /** RaftMessage rejectHint. */
            rejectHint: number;

            /** RaftMessage transfer. */
            transfer: boolean;

            /** RaftMessage context. */
            context: number;

            /** RaftMessage entries. */
            entries: ringkv.v1.RaftEntry.$Properties[];

            /** RaftMessage snapshot. */
            snapshot?: (ringkv.v1.RaftSnapshot.$Properties|null);

            /**
             * Encodes the specified RaftMessage message. Does not implicitly {@link ringkv.v1.RaftMessage.verify|verify} messages.
             * @param message RaftMessage message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.RaftMessage.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RaftMessage message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.RaftMessage & ringkv.v1.RaftMessage.$Shape} RaftMessage
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.RaftMessage & ringkv.v1.RaftMessage.$Shape;
        }

        namespace RaftMessage {

            /** Properties of a RaftMessage. */
            interface $Properties {

                /** RaftMessage shard */
                shard?: (number|null);

                /** RaftMessage type */
                type?: (number|null);

                /** RaftMessage from */
                from?: (number|null);

                /** RaftMessage to */
                to?: (number|null);

                /** RaftMessage term */
                term?: (number|null);

                /** RaftMessage logTerm */
                logTerm?: (number|null);

                /** RaftMessage index */
                index?: (number|null);

                /** RaftMessage commit */
                commit?: (number|null);

                /** RaftMessage reject */
                reject?: (boolean|null);

                /** RaftMessage rejectHint */
                rejectHint?: (number|null);

                /** RaftMessage transfer */
                transfer?: (boolean|null);

                /** RaftMessage context */
                context?: (number|null);

                /** RaftMessage entries */
                entries?: (ringkv.v1.RaftEntry.$Properties[]|null);

                /** RaftMessage snapshot */
                snapshot?: (ringkv.v1.RaftSnapshot.$Properties|null);

            }

            /** Shape of a RaftMessage. */
            type $Shape = ringkv.v1.RaftMessage.$Properties;
        }

        /**
         * Properties of a SnapshotRequest.
         * @deprecated Use ringkv.v1.SnapshotRequest.$Properties instead.
         */
        interface ISnapshotRequest extends ringkv.v1.SnapshotRequest.$Properties {
        }

        /** Represents a SnapshotRequest. */
        class SnapshotRequest {

            /**
             * Constructs a new SnapshotRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.SnapshotRequest.$Properties);

            /** SnapshotRequest clusterId. */
            clusterId: string;

            /** SnapshotRequest node. */
            node: number;

            /** SnapshotRequest shard. */
            shard: number;

            /** SnapshotRequest replica. */
            replica: number;

            /** SnapshotRequest resumeIndex. */
            resumeIndex: number;

            /** SnapshotRequest resumeChunks. */
            resumeChunks: number;

            /** SnapshotRequest to. */
            to: number;

            /**
             * Encodes the specified SnapshotRequest message. Does not implicitly {@link ringkv.v1.SnapshotRequest.verify|verify} messages.
             * @param message SnapshotRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.SnapshotRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SnapshotRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.SnapshotRequest & ringkv.v1.SnapshotRequest.$Shape} SnapshotRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.SnapshotRequest & ringkv.v1.SnapshotRequest.$Shape;
        }

        namespace SnapshotRequest {

            /** Properties of a SnapshotRequest. */
            interface $Properties {

                /** SnapshotRequest clusterId */
                clusterId?: (string|null);

                /** SnapshotRequest node */
                node?: (number|null);

                /** SnapshotRequest shard */
                shard?: (number|null);

                /** SnapshotRequest replica */
                replica?: (number|null);

                /** SnapshotRequest resumeIndex */
                resumeIndex?: (number|null);

                /** SnapshotRequest resumeChunks */
                resumeChunks?: (number|null);

                /** SnapshotRequest to */
                to?: (number|null);

            }

            /** Shape of a SnapshotRequest. */
            type $Shape = ringkv.v1.SnapshotRequest.$Properties;
        }

        /**
         * Properties of a SnapshotChunk.
         * @deprecated Use ringkv.v1.SnapshotChunk.$Properties instead.
         */
        interface ISnapshotChunk extends ringkv.v1.SnapshotChunk.$Properties {
        }

        /** Represents a SnapshotChunk. */
        class SnapshotChunk {

            /**
             * Constructs a new SnapshotChunk.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.SnapshotChunk.$Properties);

            /** SnapshotChunk header. */
            header?: (ringkv.v1.SnapshotHeader.$Properties|null);

            /** SnapshotChunk rows. */
            rows: Uint8Array;

            /** SnapshotChunk checksum. */
            checksum: number;

            /** SnapshotChunk last. */
            last: boolean;

            /** SnapshotChunk more. */
            more: boolean;

            /**
             * Encodes the specified SnapshotChunk message. Does not implicitly {@link ringkv.v1.SnapshotChunk.verify|verify} messages.
             * @param message SnapshotChunk message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.SnapshotChunk.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SnapshotChunk message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.SnapshotChunk & ringkv.v1.SnapshotChunk.$Shape} SnapshotChunk
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.SnapshotChunk & ringkv.v1.SnapshotChunk.$Shape;
        }

        namespace SnapshotChunk {

            /** Properties of a SnapshotChunk. */
            interface $Properties {

                /** SnapshotChunk header */
                header?: (ringkv.v1.SnapshotHeader.$Properties|null);

                /** SnapshotChunk rows */
                rows?: (Uint8Array|null);

                /** SnapshotChunk checksum */
                checksum?: (number|null);

                /** SnapshotChunk last */
                last?: (boolean|null);

                /** SnapshotChunk more */
                more?: (boolean|null);

            }

            /** Shape of a SnapshotChunk. */
            type $Shape = ringkv.v1.SnapshotChunk.$Properties;
        }

        /**
         * Properties of a SnapshotHeader.
         * @deprecated Use ringkv.v1.SnapshotHeader.$Properties instead.
         */
        interface ISnapshotHeader extends ringkv.v1.SnapshotHeader.$Properties {
        }

        /** Represents a SnapshotHeader. */
        class SnapshotHeader {

            /**
             * Constructs a new SnapshotHeader.
             * @param [properties] Properties to set
             */
            constructor(properties?: ringkv.v1.SnapshotHeader.$Properties);

            /** SnapshotHeader index. */
            index: number;

            /** SnapshotHeader term. */
            term: number;

            /** SnapshotHeader confState. */
            confState?: (ringkv.v1.RaftConfState.$Properties|null);

            /** SnapshotHeader meta. */
            meta: Uint8Array;

            /** SnapshotHeader firstChunk. */
            firstChunk: number;

            /**
             * Encodes the specified SnapshotHeader message. Does not implicitly {@link ringkv.v1.SnapshotHeader.verify|verify} messages.
             * @param message SnapshotHeader message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: ringkv.v1.SnapshotHeader.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SnapshotHeader message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {ringkv.v1.SnapshotHeader & ringkv.v1.SnapshotHeader.$Shape} SnapshotHeader
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): ringkv.v1.SnapshotHeader & ringkv.v1.SnapshotHeader.$Shape;
        }

        namespace SnapshotHeader {

            /** Properties of a SnapshotHeader. */
            interface $Properties {

                /** SnapshotHeader index */
                index?: (number|null);

                /** SnapshotHeader term */
                term?: (number|null);

                /** SnapshotHeader confState */
                confState?: (ringkv.v1.RaftConfState.$Properties|null);

                /** SnapshotHeader meta */
                meta?: (Uint8Array|null);

                /** SnapshotHeader firstChunk */
                firstChunk?: (number|null);

            }

            /** Shape of a SnapshotHeader. */
            type $Shape = ringkv.v1.SnapshotHeader.$Properties;
        }
    }
}

/** The reader and the writer of these messages. */
export class Reader extends $protobuf.BufferReader {
    static create(bytes: Uint8Array): Reader;
}
export class Writer extends $protobuf.BufferWriter {}

/** The messages of package ringkv.v1. */
export import wire = ringkv.v1;
