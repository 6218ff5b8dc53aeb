using System.Diagnostics.Metrics;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Xunit;
using static ActorCluster.Tests.EntityFrameworkCore.Members;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>Streams that an aggregate's table cannot load or store.</summary>
public sealed class ParkedStreamTests(SharedNode node) : DatabaseTest(node)
{
    [Fact]
    public async Task A_stream_that_cannot_be_loaded_costs_only_its_row_until_a_deployment_fixes_it()
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        var app = await members.StartAsync<Old>();
        await members.AppendAsync("a", new Joined("ann"));
        await app.WaitAsync();
        await members.AppendAsync("a", new Rewarded());
        await members.AppendAsync("b", new Joined("bob"));

        Assert.Equal(["a ann 0", "b bob 0"], await app.RowsAsync(AcceptedRows.Parked));
        var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => app.WaitAsync());
        Assert.Contains("stream 'a' of topic 'members' cannot be loaded", refusal.Message);
        Assert.Contains("Rewarded", refusal.Message);
        await Log.WaitForAsync("stream 'a' of topic 'members' cannot be loaded");
        await Eventually.HoldsAsync(
            "health names it", async () => (await app.ProblemsAsync()).Contains("parked streams: 1, such as stream 'a'"));
        Assert.Equal(1, Measure(app, "actorcluster.table.parked"));

        await StopAllAsync();
        app = await members.StartAsync<New>();
        Assert.Equal(["a ann 100", "b bob 0"], await app.RowsAsync());
        await Eventually.HoldsAsync("the table is healthy", app.IsHealthyAsync);
    }

    [Fact]
    public async Task A_caller_waits_for_its_own_write_whatever_other_streams_do()
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        App[] apps = [await members.StartAsync<Old>(), await members.StartAsync<Old>()];
        await members.AppendAsync("bad", new Rewarded());
        foreach (var (index, app) in apps.Index())
        {
            var tables = app.Instance.Get<DbProjections<Db<Old>>>();
            await tables.WaitAsync(await Cluster.Streams.Of<Old>().UpdateAsync($"own{index}", _ => [new Joined($"{index}")]));
            Assert.Contains(await app.ReadAsync(), row => row.Id == $"own{index}");

            var duplicate = await Cluster.Streams.Of<Old>().UpdateAsync($"twin{index}", _ => [new Joined($"{index}")]);
            var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => tables.WaitAsync(duplicate));
            Assert.Contains($"stream 'twin{index}' of topic 'members' cannot be stored", refusal.Message);
        }
    }

    [Fact]
    public async Task An_event_after_an_erasure_does_not_keep_the_erased_row()
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        var app = await members.StartAsync<Old>();
        await members.JoinAsync(2);
        await app.WaitAsync();

        await members.EraseAsync("0");
        await members.AppendAsync("0", new Paid(1));
        Assert.Equal(["1 1 0"], await app.RowsAsync(AcceptedRows.Parked));

        await members.EraseAsync("0");
        Assert.Equal(["1 1 0"], await app.RowsAsync());
    }

    [Fact]
    public async Task Values_that_were_always_unique_park_nothing_although_they_swap_while_the_table_is_behind()
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        await members.JoinAsync(2);
        await (await members.StartAsync<Old>()).WaitAsync();
        await StopAllAsync();

        await members.AppendAsync("1", new Paid(1));
        await members.AppendAsync("0", new Moved("away"));
        await members.AppendAsync("1", new Moved("0"));
        await members.AppendAsync("0", new Moved("1"));

        Assert.Equal(["0 1 0", "1 0 1"], await (await members.StartAsync<Old>()).RowsAsync());
        Assert.DoesNotContain(Log.Lines, line => line.Contains("will retry"));
    }

    [Fact]
    [Long]
    public async Task A_duplicate_is_retried_until_the_other_stream_gives_way()
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        var app = await members.StartAsync<Old>();
        await members.JoinAsync(2);
        await app.WaitAsync();
        await members.AppendAsync("1", new Moved("0"));
        Assert.Equal(["0 0 0", "1 1 0"], await app.RowsAsync(AcceptedRows.Parked));

        await members.AppendAsync("0", new Moved("away"));
        await Eventually.HoldsAsync("the stream is stored", async () => await Record.ExceptionAsync(() => app.WaitAsync()) is null);
        Assert.Equal(["0 away 0", "1 0 0"], await app.RowsAsync());
    }

    [Fact]
    public async Task A_missing_column_stops_the_table_and_parks_nothing()
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        var app = await members.StartAsync<Old>();

        // The start checks the columns too, and can log its failure before the table has its markers. So the table runs first.
        await members.AppendAsync("first", new Joined("first"));
        await app.WaitAsync();
        await app.ExecuteAsync("""ALTER TABLE "Members" RENAME COLUMN "Balance" TO "Other" """);
        await members.JoinAsync(2);
        await Log.WaitForAsync("has failed and will retry");
        Assert.Equal(0, (await app.MarkerAsync("#parked")).Position);

        await app.ExecuteAsync("""ALTER TABLE "Members" RENAME COLUMN "Other" TO "Balance" """);
        Assert.Equal(["0 0 0", "1 1 0", "first first 0"], await app.RowsAsync());
    }

    [Fact]
    [Long]
    public async Task Too_many_bad_streams_stop_the_table_and_a_wait_says_so()
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        var app = await members.StartAsync<Old>();
        await members.AppendAsync("erased", new Joined("erased"));
        await app.WaitAsync();
        await members.JoinAsync(1100, new Rewarded());
        await Log.WaitForAsync("more than 1000 streams would be parked");
        var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => app.WaitAsync(AcceptedRows.ParkedAndOutdated));
        Assert.Contains("more than 1000 streams would be parked", refusal.Message);

        await members.EraseAsync("erased");
        await Eventually.HoldsAsync("the erasure is followed", async () => !(await app.ReadAsync()).Exists(row => row.Id == "erased"));

        await StopAllAsync();
        Assert.Equal(1100, (await (await members.StartAsync<New>()).RowsAsync()).Count);
    }

    private static double Measure(App app, string name)
    {
        var meters = app.Instance.Get<IMeterFactory>();
        var sum = 0.0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == name && instrument.Meter.Scope == meters)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((_, value, _, _) => sum += value);
        listener.Start();
        listener.RecordObservableInstruments();
        return sum;
    }
}
