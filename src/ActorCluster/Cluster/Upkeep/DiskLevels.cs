using ActorCluster.Admission;
using ActorCluster.Peers;
using ActorCluster.Snapshots;

namespace ActorCluster.Upkeep;

/// <summary>Measures this replica's disk, and tells the other members while any of them is short of space.</summary>
internal sealed class DiskLevels(DiskReserve disk, ISnapshotFolder folder, IPeerCalls peers)
{
    public Task ShareAsync()
    {
        disk.StoreBytes = folder.Stores?.FileBytes ?? 0;
        disk.Measure();
        var others = disk.Own != DiskLevel.Roomy || disk.IsAnyPeerLow ? peers.Others : [];
        return Task.WhenAll(others.Select(async member =>
        {
            var reply = await peers.AskAsync(member, UpkeepQuestions.LowDisk, new((long)disk.Own));
            disk.NoteReply(member, isSilent: reply.Value is not [_, ..]);
        }));
    }
}
