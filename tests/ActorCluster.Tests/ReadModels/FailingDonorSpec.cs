using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Core.Events;
using ActorCluster.Events;
using ActorCluster.ReadModels;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.TestKit.Xunit2;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>A node adopts tables from a member that is played by two actors of this system.</summary>
public sealed class FailingDonorSpec : TestKit
{
    [Fact]
    public async Task A_copy_that_breaks_off_is_begun_anew()
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        var (file, replica) = (Path.Combine(folder, "read-models.db"), new FakeReplica(Sys));
        var topics = new Topics(replica, new Signals(), new EventSettings(TimeSpan.FromSeconds(5), 500, 1 << 20), TimeProvider.System);
        await topics.PublishAsync("t", [new("", "", "1"u8.ToArray()), new("", "", "2"u8.ToArray())]);
        await topics.ConfigureAsync("t", new TopicOptions { MaxEvents = 1 });
        var models = ModelBench.Declare("""m { topic = t, table = m, key = id, columns.id { path = "$", type = TEXT } }""");
        var parts = SteppedNode.PartsOf(replica, file, new ProjectionProgress(models, TimeSpan.Zero, TimeProvider.System)) with
        {
            Peers = () => [(new("n2"), TestActor.Path.Address)],
        };
        Sys.ActorOf(Props.Create<Member>(), ReadModelsActor.Name);

        await new TableAdoption(parts, file, Sys, Log).RunAsync(default).WaitAsync(LocalCluster.Patience);

        Assert.Equal([file], Directory.GetFiles(folder));
        Assert.Equal([2, 2], await File.ReadAllBytesAsync(file));
        Directory.Delete(folder, recursive: true);
    }

    private sealed class Member : ReceiveActor
    {
        public Member()
        {
            Context.ActorOf(Props.Create<Donor>(), TableDonorActor.Name);
            var report = new ReadModelReport("m", "n2", "running") { Database = "sqlite", Position = 2 };
            Receive<byte[]>(_ => Sender.Tell(JsonSerializer.SerializeToUtf8Bytes(new ModelAnswer([report]))));
        }
    }

    /// <summary>Its file has two pieces of one byte, the number of the transfer. It gives the first transfer up in the middle.</summary>
    private sealed class Donor : ReceiveActor
    {
        private byte _transfers;

        public Donor() => Receive<byte[]>(json =>
        {
            var offset = JsonSerializer.Deserialize<PieceRequest>(json)!.Offset;
            _transfers += offset == 0 ? (byte)1 : (byte)0;
            Sender.Tell((_transfers, offset) switch
            {
                (1, 1) => "it has given the copy up",
                (_, < 2) => new[] { _transfers },
                _ => (object)Array.Empty<byte>(),
            });
        });
    }
}
