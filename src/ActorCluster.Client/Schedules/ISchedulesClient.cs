namespace ActorCluster.Client;

/// <summary>Schedules start workflows or sagas, or publish events, at given times. Each occurrence fires at most once.</summary>
public interface ISchedulesClient
{
    /// <summary>
    /// Creates or replaces a schedule. If its times are unchanged it keeps its progress, so a program may call this at each start. A paused
    /// schedule stays paused. Each occurrence needs the permissions of this client's user.
    /// </summary>
    /// <exception cref="ActorClusterException">The expression, the time zone or another part is invalid; the message names it.</exception>
    Task<Schedule> PutAsync(string name, ScheduleDefinition definition, CancellationToken cancellationToken = default);

    /// <summary>A schedule with its next and its latest runs; null if it does not exist.</summary>
    /// <param name="name">The schedule.</param>
    /// <param name="next">How many occurrences <see cref="Schedule.Next"/> lists; at most 1,000.</param>
    /// <param name="cancellationToken">Gives up.</param>
    Task<Schedule?> GetAsync(string name, int next = 5, CancellationToken cancellationToken = default);

    /// <summary>The schedules whose names have a prefix, in order. Each has only its next and its latest run.</summary>
    IAsyncEnumerable<Schedule> ListAsync(string prefix = "", CancellationToken cancellationToken = default);

    /// <summary>Stops a schedule from firing. Its runs go on.</summary>
    Task<Schedule> PauseAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Lets a schedule fire again. The occurrences of the pause never fire.</summary>
    Task<Schedule> ResumeAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Fires a schedule now, even if it is paused or its latest run has not ended.</summary>
    /// <returns>The ID of the saga or the workflow instance.</returns>
    /// <exception cref="OutcomeUnknownException">It may have fired: see <see cref="Schedule.Recent"/>.</exception>
    Task<string> TriggerAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Deletes a schedule; false if it does not exist. Its runs go on.</summary>
    Task<bool> DeleteAsync(string name, CancellationToken cancellationToken = default);
}
