using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Core.Events;
using ActorCluster.Events;
using ActorCluster.ReadModels;
using ActorCluster.Settings;
using Akka.Actor;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>A node adopts tables from members that two actors of this system play. The first five of ten events are gone.</summary>
public sealed class FailingDonorSpec : FolderTestKit
{
    private string DatabaseFile => Path.Combine(Folder, "read-models.db");

    [Fact]
    public async Task A_copy_that_breaks_off_is_begun_anew()
    {
        await AdoptAsync(unanswered: 0, Report("n2", position: 10));
        Assert.Equal([DatabaseFile], Directory.GetFiles(Folder));
        Assert.Equal([2, 2], await File.ReadAllBytesAsync(DatabaseFile));
    }

    [Fact]
    public async Task A_member_that_misses_one_question_is_copied()
    {
        await AdoptAsync(unanswered: 1, Report("n2", position: 10));
        Assert.True(File.Exists(DatabaseFile));
    }

    [Theory]
    [InlineData(10, 1)]
    [InlineData(1, 0)]
    public Task A_member_that_only_lags_is_preferred_to_one_that_lacks_events(long position, long skipped) =>
        EventFilter.Info(contains: "are copied from n3").ExpectOneAsync(
            () => AdoptAsync(unanswered: 0, Report("n2", position) with { Skipped = skipped }, Report("n3", 7) with { Lag = 3 }));

    [Fact]
    public Task A_read_model_that_can_be_built_makes_no_member_the_better_donor() =>
        EventFilter.Info(contains: "are copied from n3").ExpectOneAsync(
            () => AdoptAsync(unanswered: 0, Report("n2", 10) with { Skipped = 1 }, Report("n2", 1) with { Name = "o" }, Report("n3", 10)));

    [Fact]
    public Task A_member_that_cannot_open_its_tables_is_asked_again() =>
        EventFilter.Info(contains: "wait for a member").ExpectAsync(
            2, () => AdoptAsync(unanswered: 0, Report("n2", 0) with { State = "failed" }, Report("n3", 1) with { Name = "o" }));

    [Fact]
    public async Task A_donor_without_room_refuses_at_once_and_does_not_try_that_transfer_again()
    {
        await using (var sparse = File.Create(DatabaseFile))
        {
            sparse.SetLength(2 * new DriveInfo(Folder).AvailableFreeSpace);
        }

        var donor = Sys.ActorOf(TableDonorActor.Props(DatabaseFile, () => 1).WithDispatcher("akka.actor.default-dispatcher"));
        var request = JsonSerializer.SerializeToUtf8Bytes(new PieceRequest(1, Guid.NewGuid(), 0));
        var refusal = await donor.Ask<string>(request, LocalCluster.Patience);
        Assert.Contains("no room", refusal);

        File.Delete(DatabaseFile);
        Assert.Equal(refusal, await donor.Ask<string>(request, LocalCluster.Patience));
    }

    private static ReadModelReport Report(string node, long position) =>
        new("m", node, "running") { Database = "sqlite", Position = position };

    private async Task AdoptAsync(int unanswered, params ReadModelReport[] reports)
    {
        var replica = new FakeReplica(Sys);
        var topics = new Topics(new(replica, new Signals(), new EventSettings(TimeSpan.FromSeconds(5), 500, 1 << 20), TimeProvider.System));
        await topics.PublishAsync("t", Enumerable.Repeat(new Core.Events.NewEvent("", "", "1"u8.ToArray()), 10));
        await topics.ConfigureAsync("t", new TopicOptions { MaxEvents = 5 });
        var models = ModelBench.Declare("""
            m { topic = t, table = m, key = id, columns.id { path = "$", type = TEXT } }
            o { topic = whole, table = o, key = id, columns.id { path = "$", type = TEXT } }
            """);
        var parts = SteppedNode.PartsOf(replica, DatabaseFile, new ProjectionProgress(models, TimeSpan.Zero, TimeProvider.System)) with
        {
            Peers = () => [.. reports.Select(report => (new Core.NodeId(report.Node), (Address?)TestActor.Path.Address))],
        };
        Sys.ActorOf(Props.Create(() => new Member(unanswered, reports)), ReadModelsActor.Name);
        await new TableAdoption(parts, DatabaseFile, LogScope.Of(Sys), Log).RunAsync(default).WaitAsync(LocalCluster.Patience);
    }

    private sealed class Member : ReceiveActor
    {
        public Member(int unanswered, ReadModelReport[] reports)
        {
            Context.ActorOf(Props.Create<Donor>(), TableDonorActor.Name);
            Receive<byte[]>(_ =>
            {
                if (unanswered-- <= 0)
                {
                    Sender.Tell(JsonSerializer.SerializeToUtf8Bytes(new ModelAnswer([.. reports])));
                }
            });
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
