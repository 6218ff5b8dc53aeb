using ActorCluster.Core.Raft;
using ActorCluster.Core.Storage;
using ActorCluster.Hocon;
using ActorCluster.Shared;
using ActorCluster.Tests.ReadModels;
using Akka.Actor;
using Xunit;

namespace ActorCluster.Tests.Shared;

public sealed class SharedGateTests() : FolderTestKit($"akka.cluster.distributed-data.durable.{SharedStore.FileKey} = unused")
{
    private volatile Configuration _members = new(Array.Empty<MemberInfo>());

    [Fact]
    public async Task A_lone_node_refuses_a_missing_copy_although_a_request_comes_before_its_log_is_read()
    {
        var settings = ModelBench.Read($"data-directory = {HoconWriter.Quote(Folder)}");
        var parts = new SharedParts(settings, () => _members, () => MemberInfo.FounderId(settings.Name)) { AdmitLoss = _ => false };
        Directory.CreateDirectory(settings.DataDirectory);
        SharedRepair.RecordUse(parts);
        var gate = Sys.ActorOf(Props.Create<SharedGate>(parts, new HeapTally()));
        var listing = new SharedListing();

        gate.Tell(listing);
        gate.Tell(new SharedProbe(), TestActor);
        await ExpectMsgAsync<SharedCopy>();
        Sys.ActorSelection(gate.Path / "data").Tell(new Identify(1), TestActor);
        Assert.Null((await ExpectMsgAsync<ActorIdentity>()).Subject);
        Assert.True(parts.IsMissing);

        _members = new([settings.Name]);
        var refusal = await Assert.ThrowsAsync<CommandFailedException>(() => listing.Task);
        Assert.Contains("was deleted or emptied", refusal.Message);
        Assert.True(parts.IsMissing);
    }
}
