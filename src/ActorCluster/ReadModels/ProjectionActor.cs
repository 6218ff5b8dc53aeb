using ActorCluster.Core.Events;
using ActorCluster.Machine;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.ReadModels;

/// <summary>
/// /user/read-models/NAME: follows a topic in this node's own state and keeps its tables up to date. Where the database fails its
/// supervisor starts another after a pause, which goes on from the position in the database.
/// </summary>
internal sealed class ProjectionActor : ReceiveActor
{
    private const int MaxBatchEvents = 500;
    private const int MaxBatchBytes = 4 << 20;

    private readonly IReadModel model;
    private readonly ReadModelDatabase database;
    private readonly IReplica replica;
    private readonly ProjectionProgress progress;
    private readonly ILoggingAdapter log = Context.GetLogger();
    private ReadModelTable? table;
    private bool reading;
    private bool moreToRead;
    private int maxEvents = MaxBatchEvents;

    public ProjectionActor(IReadModel model, ReadModelDatabase database, IReplica replica, ProjectionProgress progress)
    {
        this.model = model;
        this.database = database;
        this.replica = replica;
        this.progress = progress;
        Receive<TopicAdvanced>(advanced =>
        {
            if (advanced.Topic == model.Topic)
                Read();
        });
        Receive<Page>(Apply);
        Receive<ReadFailed>(failed =>
        {
            // Nothing is wrong: this node has no state yet. The supervisor tries again after a pause.
            log.Info("Read model {0} cannot read topic {1} yet: {2}", model.Name, model.Topic, failed.Cause.Message);
            Context.Stop(Self);
        }, failed => failed.Cause is ReadUnavailableException);
        Receive<ReadFailed>(failed => Fail(failed.Cause.Message, failed.Cause));
    }

    public static Props Props(IReadModel model, ReadModelDatabase database, IReplica replica, ProjectionProgress progress) =>
        Akka.Actor.Props.Create(() => new ProjectionActor(model, database, replica, progress));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(TopicAdvanced));
        try
        {
            table = ReadModelTable.Open(database, model);
        }
        catch (ProjectionFailedException failure)
        {
            throw Failed(failure, failure.Message);
        }

        progress.Report(model.Name, table);
        if (table.IsRebuilt)
            log.Info("Read model {0} is built from topic {1}", model.Name, model.Topic);
        Read();
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void Read()
    {
        moreToRead = true;
        if (reading)
            return;
        (reading, moreToRead) = (true, false);
        var query = new EventsQuery(model.Topic, table!.Position.Next, maxEvents, MaxBatchBytes) { SkipsRemoved = true };
        replica.ReadAsync(query, Consistency.Local, CancellationToken.None)
            .PipeTo(Self, useConfigureAwait: true, success: answer => new Page(query.From, answer), failure: cause => new ReadFailed(cause));
    }

    private void Apply(Page page)
    {
        if (page.From != table!.Position.Next)
            return; // asked for before a restart, or twice
        reading = false;
        if (page.Answer.Rejection is { } rejection)
            Fail(rejection.Message, null);
        var found = (EventsResult)page.Answer.Result!;
        if (page.From < found.First)
        {
            log.Warning("Read model {0} misses offsets {1} to {2} of topic {3}: they were removed",
                model.Name, page.From, found.First + -1, model.Topic);
            table.SkipRemoved(found.First + -1);
            progress.Report(model.Name, table);
        }

        if (found.Events.Count > 0)
        {
            maxEvents = Take(found.Events);
            progress.Report(model.Name, table);
        }

        if (moreToRead || table.Position < found.Last)
            Read();
    }

    /// <returns>How many events to read next.</returns>
    private int Take(IReadOnlyList<Event> events)
    {
        try
        {
            foreach (var (offset, reason) in table!.Apply(events))
                log.Warning("Read model {0} skips the event at offset {1} of topic {2}: {3}", model.Name, offset, model.Topic, reason);
            return MaxBatchEvents;
        }
        catch (ProjectionFailedException failure) when (failure.Index > 0)
        {
            return failure.Index; // Those before it count.
        }
        catch (ProjectionFailedException failure)
        {
            throw Failed(failure, $"it cannot take the event at offset {failure.Offset} of topic {model.Topic}: {failure.Message}");
        }
    }

    /// <summary>Tells that an application's class has thrown.</summary>
    private ProjectionException Failed(ProjectionFailedException failure, string what)
    {
        progress.Fail(model.Name, failure.Offset, what);
        return new ProjectionException($"read model {model.Name} stands still: {what}", failure.InnerException);
    }

    private void Fail(string what, Exception? cause) =>
        throw new ProjectionException($"read model {model.Name} cannot read topic {model.Topic}: {what}", cause);

    private sealed record Page(Offset From, ReadAnswer Answer);

    private sealed record ReadFailed(Exception Cause);
}

/// <summary>A projection cannot go on; its supervisor starts it again.</summary>
internal sealed class ProjectionException(string message, Exception? cause) : Exception(message, cause);
