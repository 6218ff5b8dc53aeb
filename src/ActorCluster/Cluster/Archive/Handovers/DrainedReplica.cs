using ActorCluster.Archive.Writing;
using ActorCluster.Replication.Requests;

namespace ActorCluster.Archive.Handovers;

/// <summary>The parts of a running replica that a <see cref="Drain"/> waits for.</summary>
/// <param name="Scope">Its space and lifetime.</param>
/// <param name="Requests">Its writes and reads in flight.</param>
/// <param name="View">Has its applied index.</param>
/// <param name="Fault">Tells a failure from a sleep.</param>
/// <param name="Archiver">Null while the replica starts.</param>
internal sealed record DrainedReplica(LogScope Scope, InFlightRequests Requests, NodeView View, NodeFault Fault, SpaceArchiver? Archiver)
{
    public bool IsDefault => Scope.Space is null;
}
