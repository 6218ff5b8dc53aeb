using ActorCluster.Core.Events.Streams;
using ActorCluster.Machine;
using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.ReadModels;

/// <summary>Runs and wakes the lanes of each read model. Without an SQLite file, they wait for a <see cref="TableAdoption"/>.</summary>
internal sealed class ReadModelsActor(ReadModelParts parts, string databaseFile) : UntypedActor, IWithTimers
{
    public const string Name = "read-model-lanes";

    private static readonly TimeSpan AdoptPause = TimeSpan.FromMilliseconds(50);

    private readonly CancellationTokenSource _stopping = new();

    public ITimerScheduler Timers { get; set; } = null!;

    /// <param name="parts">Its store ends with the actor.</param>
    /// <param name="databaseFile">This node's read-models.db; its folder exists.</param>
    public static Props Props(ReadModelParts parts, string databaseFile) =>
        Akka.Actor.Props.Create(() => new ReadModelsActor(parts, databaseFile));

    protected override void PreStart()
    {
        var models = parts.Progress.Models;
        if (models.Count > 0)
        {
            LogScope.Of(Context).Events.Subscribe(Self, typeof(TopicAdvanced));
            LogScope.Of(Context).Events.Subscribe(Self, typeof(StreamsErased));
            LogScope.Of(Context).Events.Subscribe(Self, typeof(Contracts.StateReplaced));
        }

        if (models.Any(state => state.Model.Source.Kind == SourceKind.Sagas))
        {
            LogScope.Of(Context).Events.Subscribe(Self, typeof(SagaTouched));
        }

        if (parts.Store.IsShared || models.Count == 0 || File.Exists(databaseFile))
        {
            StartLanes();
        }
        else
        {
            Self.Tell(new Adopt());
        }
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case TopicAdvanced advanced:
                Wake(SourceKind.Topic, advanced.Topic);
                break;
            case StreamsErased erased:
                Wake(SourceKind.Topic, erased.Topic);
                break;
            case Contracts.StateReplaced:
                Wake(SourceKind.Topic, null); // The new state may have erasures, and no further event.
                Wake(SourceKind.Sagas, null);
                break;
            case SagaTouched:
                Wake(SourceKind.Sagas, null);
                break;
            case Adopt:
                new TableAdoption(parts, databaseFile, LogScope.LoggerOf(Context)).RunAsync(_stopping.Token)
                    .PipeTo(Self, useConfigureAwait: true, success: () => new Adopted(null), failure: cause => new Adopted(cause));
                break;
            case Adopted(var failure) when failure?.GetBaseException() is ReadUnavailableException:
                Timers.StartSingleTimer(nameof(Adopt), new Adopt(), AdoptPause);
                break;
            case Adopted(var failure):
                if (failure is not null)
                {
                    LogScope.LoggerOf(Context).Error(failure, "The tables of the read models cannot be copied: {0}", failure.Message);
                }

                StartLanes();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    protected override void PostStop()
    {
        _stopping.Cancel();
        parts.Progress.News.Close();
        parts.Store.Dispose();
    }

    private void StartLanes()
    {
        foreach (var (i, state) in parts.Progress.Models.Index())
        {
            Context.ActorOf(ProjectionActor.Props(state, Lane.Live, parts), $"{i}-live");
            Context.ActorOf(ProjectionActor.Props(state, Lane.Next, parts), $"{i}-next");
        }
    }

    private void Wake(SourceKind kind, string? name)
    {
        foreach (var state in parts.Progress.Models)
        {
            if (state.Live.Record?.Source is { } source && source.Kind == kind && (name is null || source.Name == name))
            {
                state.Live.Wake();
            }
        }
    }

    private sealed record Adopt;

    private sealed record Adopted(Exception? Failure);
}
