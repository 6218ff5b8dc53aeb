using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Machine;
using ActorCluster.Core.StateMachine.Archiving;
using ActorCluster.Core.Storage;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class StreamErasureTests
{
    private readonly EventBus _bus = new();

    public StreamErasureTests() => _bus.Do(new ConfigureTopic("t", new() { IndexByKey = true }));

    private long LastErasure => _bus.Ask<ErasedStreamsPage>(new ErasedStreamsQuery("t", null, 10)).LastErasure;

    [Fact]
    public void The_last_erasure_of_a_topic_changes_only_if_events_were_erased()
    {
        _bus.Publish("ann");

        _bus.Do(new EraseStream("t", "ann"));
        var erasure = _bus.State.Applied.Index.Value;
        Assert.Equal(erasure, LastErasure);

        _bus.Do(new EraseStream("t", "missing"));
        Assert.Equal(erasure, LastErasure);
    }

    [Fact]
    public void An_erasure_in_an_archived_space_can_be_repeated_in_an_earlier_state()
    {
        var earlier = new EventBus();
        earlier.Publish("ann", "bob");
        _bus.Do(new OpenHistory("history"));
        _bus.Publish("ann", "bob");
        _bus.Do(new EraseStream("t", "ann"));

        ErasureLog.Repeat(earlier.State.Context, ErasureLog.After(_bus.State.Context.Store, index: 0, pageSize: 10));

        Assert.Equal([true, false], earlier.Read("t").Select(each => each.IsErased));
    }

    [Fact]
    public void An_erasure_takes_a_dead_letter_out_of_the_index_of_its_topic_and_leaves_other_events_of_the_key()
    {
        _bus.Do(new ConfigureTopic("dead", new() { IndexByKey = true }));
        _bus.Configure(new() { MaxAttempts = 1, DeadLetterTopic = "dead" });
        _bus.Do(new Publish("t", [new("SECRET", "ann", default)]));
        _bus.Take("a");
        _bus.Refuse("a", 1);
        _bus.Do(new Publish("dead", [new("kept", "ann", default)]));

        _bus.Do(new EraseStream("t", "ann"));

        var page = _bus.Ask<StreamPage>(new StreamQuery("dead", "ann", 10, 1000));
        Assert.True(page is { Version: 2, Events: [{ Version: 2, Event.Type: "kept" }] });
        using var cursor = _bus.State.BeginSnapshot();
        while (cursor.Next() is { } block)
        {
            Assert.DoesNotContain("SECRET", Encoding.Latin1.GetString(block.Span));
        }
    }

    /// <summary>An event with nothing but a key of one byte is as long after its erasure as before.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2000)]
    public void A_backup_after_an_erasure_names_no_batch_of_a_backup_before_it(int size)
    {
        _bus.Do(new AgreeOnFormat(LogFormat.Archives));
        _bus.Do(new Publish("t", [EventBus.EventOf("k", size: size), EventBus.EventOf("other")]));
        MoveToFile();
        var before = Assert.Single(BatchesOfBackup());

        _bus.Do(new EraseStream("t", "k"));
        MoveToFile();

        var after = BatchesOfBackup();
        Assert.DoesNotContain(before, after);
        Assert.Equal(size == 0 ? 0 : 1, after.Count);
    }

    /// <summary>Members of the release before apply the same entry, and must have the same rows.</summary>
    [Fact]
    public void An_erasure_lists_no_unshortened_events_before_the_members_agree_on_archives()
    {
        _bus.Do(new AgreeOnFormat(LogFormat.SafeDeployments));
        _bus.Do(new Publish("t", [EventBus.EventOf("k", size: 0)]));

        _bus.Do(new EraseStream("t", "k"));

        Assert.Empty(_bus.State.Context.Store.Rows(EventTables.Unshortened, [], []));
    }

    private void MoveToFile()
    {
        var (archive, file) = (_bus.State.EventArchive, new MemoryEventFile());
        archive.Moved(archive.Plan(atLeastBytes: 1).ToDictionary(chunk => chunk, file.Append));
    }

    private List<BatchId> BatchesOfBackup()
    {
        List<BatchId> batches = [];
        using var cursor = _bus.State.BeginBackup(bytes => bytes.Length, batch => batches.Add(batch.Id));
        while (cursor.Next() is not null)
        {
            // The cursor names each batch as it writes its block.
        }

        return batches;
    }
}
