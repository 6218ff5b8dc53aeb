using System.Text;
using ActorCluster.Client;
using ActorCluster.Core.Events;
using ActorCluster.Events;
using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>A node adopts tables from members that the test plays. The first five of ten events are gone.</summary>
public sealed class FailingDonorSpec : FolderTestKit
{
    private readonly List<Guid> _transfers = [];
    private int _rounds;

    private string DatabaseFile => Path.Combine(Folder, "read-models.db");

    [Fact]
    public async Task A_copy_that_breaks_off_is_begun_anew()
    {
        Assert.Equal("n2 in transfer 2", await AdoptAsync(Report("n2", position: 10)));
        Assert.Equal([DatabaseFile], Directory.GetFiles(Folder));
    }

    [Fact]
    public async Task A_member_that_misses_one_question_is_copied() =>
        Assert.Equal("n2 in transfer 2", await AdoptAsync(_ => _rounds == 1, Report("n2", position: 10)));

    [Theory]
    [InlineData(10, 1)]
    [InlineData(1, 0)]
    public async Task A_member_that_only_lags_is_preferred_to_one_that_lacks_events(long position, long skipped) => Assert.Equal(
        "n3 in transfer 2", await AdoptAsync(Report("n2", position) with { Skipped = skipped }, Report("n3", 7) with { Lag = 3 }));

    [Fact]
    public async Task A_read_model_that_can_be_built_makes_no_member_the_better_donor() => Assert.Equal(
        "n3 in transfer 2", await AdoptAsync(Report("n2", 10) with { Skipped = 1 }, Report("n2", 1) with { Name = "o" }, Report("n3", 10)));

    [Fact]
    public async Task The_better_donor_is_waited_for_after_its_copy_has_broken_off() => Assert.Equal(
        "n3 in transfer 2",
        await AdoptAsync(member => member == "n3" && _rounds is (2 or 3), Report("n2", 10) with { Skipped = 1 }, Report("n3", 10)));

    [Fact]
    public async Task A_member_that_cannot_open_its_tables_is_asked_again()
    {
        var adopted = await AdoptAsync(Report("n2", 0) with { State = "failed" }, Report("n3", 1) with { Name = "o" });
        Assert.Equal("n3 in transfer 2", adopted);
        Assert.True(_rounds > _transfers.Count + 1, $"the members were asked only {_rounds} times");
    }

    [Fact]
    public async Task A_donor_without_room_refuses_at_once_and_does_not_try_that_transfer_again()
    {
        await using (var sparse = File.Create(DatabaseFile))
        {
            sparse.SetLength(2 * new DriveInfo(Folder).AvailableFreeSpace);
        }

        using var donor = new TableDonor(DatabaseFile, TimeProvider.System);
        var request = new PieceRequest(1, Guid.NewGuid(), 0);
        Assert.Contains("no room", Assert.Throws<IOException>(() => donor.Read(request)).Message);

        File.Delete(DatabaseFile);
        Assert.Contains("no room", Assert.Throws<IOException>(() => donor.Read(request)).Message);
    }

    private static ReadModelReport Report(string node, long position) =>
        new("m", node, "running") { Database = "sqlite", Position = position };

    private Task<string> AdoptAsync(params ReadModelReport[] reports) => AdoptAsync(_ => false, reports);

    /// <returns>The content of the adopted file.</returns>
    private async Task<string> AdoptAsync(Func<string, bool> isSilent, params ReadModelReport[] reports)
    {
        var replica = new FakeReplica(Sys);
        var settings = new EventSettings(TimeSpan.FromSeconds(5), 500, 1 << 20);
        var topics = new TopicService(replica, new Signals(), settings, TimeProvider.System);
        await topics.PublishAsync("t", Enumerable.Repeat(new Core.Events.NewEvent("", "", "1"u8.ToArray()), 10));
        await topics.ConfigureAsync("t", new TopicOptions { MaxEvents = 5 });
        var models = ModelBench.Declare("""
            m { topic = t, table = m, key = id, columns.id { path = "$", type = TEXT } }
            o { topic = whole, table = o, key = id, columns.id { path = "$", type = TEXT } }
            """);
        var progress = new ProjectionProgress(models, TimeSpan.Zero, new SteppedNode.HastyClock());
        var peers = new FakePeers(Answer, [.. reports.Select(report => report.Node).Distinct()]);
        var parts = SteppedNode.PartsOf(replica, DatabaseFile, progress) with { Peers = peers };
        await new TableAdoption(parts, DatabaseFile, Log).RunAsync(default);
        return await File.ReadAllTextAsync(DatabaseFile);

        object? Answer(string member, object request)
        {
            if (request is PieceRequest piece)
            {
                return PieceOf(member, piece);
            }

            _rounds += member == reports[0].Node ? 1 : 0;
            return isSilent(member) ? null : new ModelAnswer([.. reports.Where(report => report.Node == member)]);
        }
    }

    /// <summary>A donor's file has two pieces, which name the donor and the transfer. The first transfer ends in the middle.</summary>
    private object PieceOf(string donor, PieceRequest request)
    {
        if (request.Offset == 0)
        {
            _transfers.Add(request.Transfer);
            return Encoding.UTF8.GetBytes(donor);
        }

        return _transfers.Count == 1
            ? "it has given the copy up"
            : Encoding.UTF8.GetBytes(request.Offset == donor.Length ? $" in transfer {_transfers.Count}" : "");
    }
}
