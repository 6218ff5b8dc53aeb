using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Log;
using ActorCluster.Replication.Persistence;
using ActorCluster.Replication.Roles;
using Akka.Actor;

namespace ActorCluster.Replicas;

/// <inheritdoc cref="ICommittedEntries"/>
internal sealed class CommittedEntries(ActorSystem system, LogActors actors, JournalHold hold, TimeSpan timeout) : ICommittedEntries
{
    public async Task<EntryPage?> ReadAsync(LogIndex after, CancellationToken cancellation)
    {
        var reply = await ScheduledAsk.SendAsync(system, actors.Role, new RoleMessage.ReadAfter(after), timeout);
        cancellation.ThrowIfCancellationRequested();
        if (reply is not PageResult result)
        {
            throw new IOException($"the journal has not responded for {timeout}");
        }

        if (result.Failure is { } failure)
        {
            throw new IOException($"the entries after {after} cannot be read: {failure.Message}", failure);
        }

        return result.Page?.Previous.Index == after ? result.Page : null;
    }

    public void Hold(Func<LogIndex> neededAfter) => hold.AddReader(neededAfter);
}
