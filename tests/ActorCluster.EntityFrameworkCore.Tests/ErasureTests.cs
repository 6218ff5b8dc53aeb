using System.Collections.Concurrent;
using System.Text;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

public sealed class ErasureTests(SharedNode node) : DatabaseTest(node)
{
    private readonly Calls _calls = new();

    [Fact]
    public async Task An_erased_row_leaves_the_files_of_SQLite_with_its_earlier_values()
    {
        var members = await Members.CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        var app = await members.StartAsync<Members.Old>();

        // The last connection to close would empty the write-ahead log.
        await using var open = new SqliteConnection(Connection);
        await open.OpenAsync();
        await new SqliteCommand("SELECT count(*) FROM Members", open).ExecuteScalarAsync();
        await members.AppendAsync("ann", new Members.Joined($"first-secret{new string('x', 9000)}first-secret"));
        await members.AppendAsync("bob", new Members.Joined("public"));
        await app.WaitAsync();
        await members.AppendAsync("ann", new Members.Moved("second-secret"));
        await app.WaitAsync();
        Assert.True(FilesHave("first-secret") && FilesHave("second-secret"));

        await members.EraseAsync("ann");

        Assert.Equal(["bob public 0"], await app.RowsAsync());
        await Eventually.HoldsAsync("the bytes have left", () => !FilesHave("-secret"));
        Assert.True(FilesHave("public"));

        bool FilesHave(string text) => Directory.GetFiles(Path.GetDirectoryName(open.DataSource)!)
            .Where(file => !file.EndsWith("-shm", StringComparison.Ordinal))
            .Any(file => ContentOf(file).Contains(text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_table_reads_only_the_erasures_after_its_last_one()
    {
        var members = await Members.CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        var app = await members.StartAsync<Members.Old>();
        await members.JoinAsync(1200);
        await members.EraseAsync("0");
        await app.WaitAsync();
        await app.Instance.Host.StopAsync();

        // A pass over all erased streams would remove this row, whose key was erased before.
        await app.ExecuteAsync(
            """INSERT INTO "Members" ("Id", "Email", "Balance", "SourceKey", "SourceKeyHash", "SourceVersion", "SourceOffset") """
            + $"VALUES ('0', 'planted', 0, '0', '{StreamErasure.HashOf("0")}', 1, 1)");
        await members.EraseAsync("1");
        await members.AppendAsync("1", new Members.Joined("again"));
        foreach (var keys in Enumerable.Range(1, 1198).Chunk(100))
        {
            await Cluster.CommitAsync(keys.Aggregate(new AtomicCommit(), (commit, key) => commit.Forget(Members.Topic, $"{key}")));
        }

        app = await members.StartAsync<Members.Old>();
        Assert.Equal(["0 planted 0", "1199 1199 0"], await app.RowsAsync());
    }

    [Fact]
    public async Task A_projection_gets_each_erasure_once_and_between_the_events_around_it()
    {
        var app = await StartAsync();
        await AppendAsync(1, "ann");
        await AppendAsync(2, "bob");
        await app.Projections.WaitAsync("sales");
        await StopAllAsync();

        await AppendAsync(3, "ann");
        await AppendAsync(4, "cy");
        await Cluster.Streams.EraseAsync(Topic, "ann");
        await AppendAsync(5, "ann");
        app = await StartAsync();
        await app.Projections.WaitAsync("sales");
        await Cluster.Streams.ForgetAsync(Topic, "bob");
        await app.Projections.WaitAsync("sales");
        await StopAllAsync();
        app = await StartAsync();
        await app.Projections.WaitAsync("sales");

        Assert.Equal(["1", "2", "4", "erasure after 4", "5", "erasure after 5"], _calls.Seen);
        Assert.Equal([4, 5], await TotalsAsync(app));
    }

    [Fact]
    public async Task An_event_that_was_read_before_its_erasure_leaves_no_row()
    {
        var app = await StartAsync();
        var gate = new TaskCompletionSource();
        _calls.Gate = gate.Task;
        await AppendAsync(1, "bob");
        await Eventually.HoldsAsync("the projection is busy", () => !_calls.Seen.IsEmpty);
        await AppendAsync(2, "ann");
        await Cluster.Streams.EraseAsync(Topic, "ann");
        gate.SetResult();
        await AppendAsync(3, "cy");

        await app.Projections.WaitAsync("sales");

        Assert.Equal([1, 3], await TotalsAsync(app));
    }

    [Fact]
    public async Task A_failed_erasure_is_retried_and_a_rebuild_needs_none()
    {
        var app = await StartAsync();
        await AppendAsync(1, "ann");
        await app.Projections.WaitAsync("sales");
        _calls.Fails = true;
        await Cluster.Streams.EraseAsync(Topic, "ann");
        await AppendAsync(2, "ann");
        await Log.WaitForAsync("the erasure after offset 1");
        Assert.Equal([1], await TotalsAsync(app));

        await app.Projections.RebuildAsync("sales");
        await app.Projections.WaitAsync("sales");

        Assert.Equal([2], await TotalsAsync(app));
    }

    private static string ContentOf(string file)
    {
        using var content = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        return new StreamReader(content, Encoding.Latin1).ReadToEnd();
    }

    private static Task<List<long>> TotalsAsync(Instance app) =>
        app.UseAsync(db => db.Sales.Select(each => each.Total).OrderBy(total => total).ToListAsync());

    private Task AppendAsync(int total, string customer) => Cluster.AppendUncheckedAsync(Topic, customer, null, [Placed(total, customer)]);

    private Task<Instance> StartAsync() =>
        StartAsync(services => services.AddSingleton(_calls).AddDbProjection<ShopDb, Forgetful>("sales", Topic));

    private sealed class Calls
    {
        public ConcurrentQueue<string> Seen { get; } = [];

        public Task Gate { get; set; } = Task.CompletedTask;

        public bool Fails { get; set; }
    }

    private sealed class Forgetful(Calls calls) : IDbProjection<ShopDb>, IErasureProjection<ShopDb>
    {
        public async Task ApplyAsync(ShopDb db, Event received, CancellationToken stop)
        {
            calls.Seen.Enqueue($"{received.Offset}");
            await calls.Gate;
            var hash = StreamErasure.HashOf(received.Key);
            var sales = await db.Sales.FindAsync([hash], stop) ?? db.Sales.Add(new() { Id = hash }).Entity;
            sales.Total += received.DataAs<Order>()!.Total;
        }

        public Task EraseAsync(ShopDb db, StreamErasure erasure, CancellationToken stop)
        {
            calls.Seen.Enqueue($"erasure after {erasure.LastOffset}");
            return calls.Fails
                ? throw new IOException("it is broken")
                : db.Sales.Where(each => each.Id == erasure.KeyHash).ExecuteDeleteAsync(stop);
        }

        public Task ResetAsync(ShopDb db, CancellationToken stop) => db.Sales.ExecuteDeleteAsync(stop);
    }
}
