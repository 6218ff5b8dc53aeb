using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Kafka;
using ActorCluster.Snapshots;
using ActorCluster.Tests.Sagas;
using ActorCluster.Upkeep;
using Akka.Actor;
using Xunit;

namespace ActorCluster.Tests.StateMachine;

/// <summary>A node whose disk hangs until the test lets it go on.</summary>
public sealed class SlowDiskTests(SagaHost host) : IClassFixture<SagaHost>, IDisposable
{
    private readonly string _topic = $"t{Guid.NewGuid():N}";
    private readonly GatedFolder _folder = new(host.Node.Replica.Log.Snapshots);

    private Replica Replica => host.Node.Replica;

    public void Dispose() => _folder.Release();

    [Theory]
    [InlineData("topic")]
    [InlineData("stream")]
    [InlineData("time")]
    [InlineData("fetch")]
    [InlineData("search")]
    public async Task Writes_and_live_reads_complete_while_a_read_waits_for_its_file(string kind)
    {
        await FileEventsAsync();
        var read = ReadAsync(kind switch
        {
            "topic" => new EventsQuery(_topic, Offset.First, 10, int.MaxValue),
            "stream" => new StreamQuery(_topic, "k", 10, int.MaxValue),
            "time" => new OffsetQuery(_topic, new(StartKind.Time, 1)),
            "fetch" => new FetchQuery([new(_topic, 0, 0, int.MaxValue)], int.MaxValue),
            _ => new OffsetSearch(_topic, 0, 1),
        });
        await _folder.WhenBlocked;

        await AppendAsync();
        Assert.Single(Assert.IsType<EventsResult>(await ReadAsync(new EventsQuery(_topic, new(2), 10, int.MaxValue))).Events);

        _folder.Release();
        Assert.NotNull(await read);
    }

    [Fact]
    public async Task A_read_whose_file_is_deleted_meanwhile_answers_from_the_later_state()
    {
        var file = await FileEventsAsync();
        var read = ReadAsync(new EventsQuery(_topic, Offset.First, 10, int.MaxValue) { SkipsRemoved = true });
        await _folder.WhenBlocked;
        await host.Client.Topics.DeleteAsync(_topic);
        _folder.IsMissing = file.Equals;
        _folder.Release();

        Assert.Empty(Assert.IsType<EventsResult>(await read).Events);
    }

    [Fact]
    public async Task The_events_of_a_missing_file_that_the_state_still_needs_are_reported_as_lost()
    {
        var file = await FileEventsAsync();
        _folder.IsMissing = file.Equals;
        _folder.Release();

        var failure = await Assert.ThrowsAsync<ReadUnavailableException>(() => ReadAsync(new EventsQuery(_topic, Offset.First, 1, 1)));
        Assert.True(failure.IsOfDisk);
        Assert.Contains($"offsets 1 to 1 of topic '{_topic}' are lost", failure.Message);
        _folder.IsMissing = _ => false;
    }

    [Fact]
    public async Task Blocked_journals_and_state_machines_take_no_thread_from_other_actors()
    {
        Assert.False(await Replica.InspectAsync(_ => Thread.CurrentThread.IsThreadPoolThread));
        var dispatcher = Replica.System.Settings.Config.GetString("akka.persistence.journal.actorcluster.plugin-dispatcher");
        Assert.Equal(BlockingThreads.Dispatcher, dispatcher);

        var folders = Enumerable.Range(0, 64).Select(_ => new GatedFolder(_folder)).ToList();
        try
        {
            folders.ForEach(folder => Replica.System.ActorOf(Props.Create<Blocker>().WithDispatcher(dispatcher)).Tell(folder));
            await Task.WhenAll(folders.Select(folder => folder.WhenBlocked));

            await AppendAsync();
            Assert.True(await Replica.Maintenance.SnapshotAsync());
        }
        finally
        {
            folders.ForEach(folder => folder.Release());
        }
    }

    private async Task<QueryResult?> ReadAsync(Query query) => (await Replica.ReadAsync(query, Consistency.Linearizable, default)).Result;

    /// <summary>The event is too large to be copied into the index of keys.</summary>
    private Task AppendAsync() =>
        host.Client.AppendUncheckedAsync(_topic, "k", null, [ActorCluster.Client.NewEvent.Of("", "", new string('x', 2000))]);

    /// <returns>The name of the file.</returns>
    private async Task<string> FileEventsAsync()
    {
        await AppendAsync();
        return await Replica.InspectAsync(state =>
        {
            var log = state.Topic(_topic).Log;
            log.Seal(1);
            Dictionary<EventChunk, ChunkPlace> places = [];
            new EventFiles(_folder).Write(log.Chunks, places);
            state.Get<EventStore>().Archive.Moved(places);
            return ((EventFile)places.Values.Single().File).Name;
        });
    }

    private sealed class Blocker : UntypedActor
    {
        protected override void OnReceive(object message) => ((GatedFolder)message).Block();
    }

    private sealed class GatedFolder(ISnapshotFolder folder) : ISnapshotFolder
    {
        private readonly TaskCompletionSource _blocked = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _released = new();

        public Task WhenBlocked => _blocked.Task;

        public Func<string, bool> IsMissing { get; set; } = _ => false;

        public IEntryFiles? Entries { get; set; }

        public string Path => folder.Path;

        public void Release() => _released.TrySetResult();

        public void Block()
        {
            _blocked.TrySetResult();
            _released.Task.Wait();
        }

        public Stream Open(string name)
        {
            Block();
            return IsMissing(name) ? throw new FileNotFoundException(name) : folder.Open(name);
        }

        public IReadOnlyList<string> Names() => folder.Names();

        public Stream Create(string name) => folder.Create(name);

        public void Flush(Stream file) => folder.Flush(file);

        public void Rename(string from, string to) => folder.Rename(from, to);

        public void Link(SealedSegment segment, string name) => folder.Link(segment, name);

        public void Delete(string name) => folder.Delete(name);
    }
}
