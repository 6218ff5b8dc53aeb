using System.Text.Json;
using ActorCluster.Backups;
using ActorCluster.Offline;
using ActorCluster.Spaces.Replicas;
using ActorCluster.Spaces.Transport;
using ActorCluster.Store;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Spaces.Recovery;

/// <summary>Makes a seed of this node's replica for a rebuild: the other end of a <see cref="Survivor"/>.</summary>
internal sealed class ReplicaSalvage(
    PlanView plans, HostedSpaces held, SeedFiles seeds, OperationCatalog operations, ActorSystem system, ILoggingAdapter logger)
{
    /// <summary>Answers <see cref="RelayProtocol.Salvage"/>.</summary>
    public async Task ServeAsync(RelayCall call)
    {
        var group = (ulong)new CompactReader(await call.RequireAsync()).Number();
        var hosted = held.Find(group) ?? throw new ReadUnavailableException("it has not caught up with the plan");
        await hosted.WhileStoppedAsync(async () =>
        {
            using var draft = seeds.Begin();
            await BlockingThreads.RunAsync(async () =>
            {
                var remains = await ReadAsync(hosted.Folder, draft);
                await call.SendAsync(JsonSerializer.SerializeToUtf8Bytes(remains));
            });
            try
            {
                await call.ReceiveAsync();
            }
            finally
            {
                // The plan then keeps the replica from starting, if it was replaced.
                await plans.ReadAsync(Consistency.Linearizable);
            }
        });
    }

    private async Task<Remains> ReadAsync(ReplicaFolder folder, SeedFiles.Draft draft)
    {
        if (!folder.Exists)
        {
            return new(null, ["its folder is gone"]);
        }

        try
        {
            await ReplicaJournal.CopyIntoAsync(system, folder);
            List<string> problems = [];
            using var stores = StoreFolder.TemporaryIn(draft.Folder, text => logger.Warning("{0}", text));
            var state = SalvagedState.Read(operations, folder.Path, stores, problems.Add);
            await draft.ReplaceAsync(write => BackupWriter.WriteAsync(state, write));
            await draft.CompleteAsync();
            return new(draft.Seed.Id, problems)
            {
                Term = state.Applied.Term.Value,
                Index = state.Applied.Index.Value,
                Revision = state.Revision.Value,
                LastWriteUnixMs = state.NowUnixMs,
            };
        }
        catch (FormatException unusable)
        {
            return new(null, [unusable.Message]);
        }
    }
}
