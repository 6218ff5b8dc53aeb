using ActorCluster.Core;
using ActorCluster.Core.Spaces;
using ActorCluster.Spaces.Transport;

namespace ActorCluster.Spaces.Replicas;

/// <summary>Decides whether a replica may start now. Thread-safe.</summary>
internal sealed class ReplicaAdmission(NodeId self, PlanView plans, NodeBeats beats, HostedSpaces held, HeapBudget heap)
{
    private readonly Lock _admitting = new();

    /// <summary>Why a replica's group may have been replaced, so that it must not start; null if it may.</summary>
    public string? FenceOf(Space space)
    {
        var isConfirmed = plans.IsConfirmed;
        if (!plans.HasGroupOf(space))
        {
            return "the space was deleted, restored or rebuilt";
        }

        var others = space.Layout.All.Where(seat => seat.Node != self);
        return isConfirmed || GroupFence.AllowsUnconfirmedStart([.. others.Select(WitnessAt)])
            ? null
            : "since its start, this node has reached neither the default space's majority nor all nodes of this space, "
                + "so it cannot tell whether the space was rebuilt meanwhile";

        GroupWitness WitnessAt(Seat seat) => beats.WitnessOf(seat.Node, space.Layout.Group);
    }

    /// <summary>Gives a replica its <see cref="HostedSpace.Room"/>, or returns why there is none and has idle ones sleep.</summary>
    public string? Admit(HostedSpace waking, long stateBytes)
    {
        lock (_admitting)
        {
            List<(ReplicaRoom, bool)> others =
            [
                .. from hosted in held.All
                   let reserved = hosted.Room
                   where reserved is not null
                   select (reserved, hosted.Replica?.IsLoading != false),
            ];
            var room = ReplicaRoom.For(stateBytes, others.Count, OpenFiles.ForSpaces);
            if (room.ProblemBeside(others, heap, OpenFiles.ForSpaces) is { } problem)
            {
                held.All.ToList().ForEach(hosted => hosted.Sleep.GiveWay());
                return problem;
            }

            waking.Room = room;
            return null;
        }
    }
}
