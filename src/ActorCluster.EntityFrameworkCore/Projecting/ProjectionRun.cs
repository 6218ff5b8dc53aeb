using ActorCluster.Client;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>The work of one owner, from its takeover until it is fenced or fails. One caller uses it at a time.</summary>
internal abstract class ProjectionRun(ProjectionProgress progress)
{
    /// <summary>As of this run's last commit.</summary>
    public ProjectionProgress Progress { get; protected set; } = progress;

    public virtual IReadOnlyList<ParkedStream> Parked => [];

    /// <summary>How long <see cref="StepAsync"/> has nothing to do.</summary>
    public virtual TimeSpan UntilNextStep => TimeSpan.MaxValue;

    /// <summary>Whether a rebuild or another instance has taken the projection's row.</summary>
    public virtual bool IsFenced(ProjectionProgress stored) => stored.Owner != Progress.Owner || stored.Position != Progress.Position;

    /// <returns>False if the run must end, because a new takeover is needed or has happened.</returns>
    public abstract Task<bool> ApplyAsync(IReadOnlyList<Event> events, CancellationToken cancellation);

    /// <summary>Gets what the database and the cluster say, at the start and then every second.</summary>
    public virtual void Notice(ProjectionProgress stored, TopicEnd end)
    {
    }

    /// <summary>Gives up what it has kept of the database between two batches. It is called every second, and at the end.</summary>
    public virtual Task ReleaseAsync() => Task.CompletedTask;

    /// <summary>Brings some rows up to date that are outdated for another cause than a new event.</summary>
    /// <inheritdoc cref="ApplyAsync"/>
    public virtual Task<bool> StepAsync(CancellationToken cancellation) => Task.FromResult(true);
}
