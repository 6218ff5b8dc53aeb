namespace ActorCluster.TestSupport;

/// <summary>
/// Runs jobs in their order, several at a time. A spare lane takes a job only when the cores are idle. With three lanes and two spare ones,
/// three classes that compute run alone, but three classes that wait for an alert are joined by a fourth.
/// </summary>
/// <param name="count">The jobs that run at a time however busy the cores are.</param>
/// <param name="spare">The most jobs that are added to them.</param>
/// <param name="whenIdleAsync">Completes when the cores have room for another job.</param>
public sealed class Lanes(int count, int spare, Func<CancellationToken, Task> whenIdleAsync)
{
    public async Task<T[]> RunAsync<T>(IEnumerable<Func<Task<T>>> jobs)
    {
        List<Task<T>> started = [];
        foreach (var job in jobs)
        {
            await WhenFreeAsync([.. started.Where(each => !each.IsCompleted)]);
            started.Add(Task.Run(job));
        }

        return await Task.WhenAll(started);
    }

    private static async Task WhenFewerRunAsync(Task[] jobs, int limit)
    {
        var running = jobs.Length;
        await using var endings = Task.WhenEach(jobs).GetAsyncEnumerator();
        while (running >= limit && await endings.MoveNextAsync())
        {
            running--;
        }
    }

    private async Task WhenFreeAsync(Task[] running)
    {
        if (running.Length < count)
        {
            return;
        }

        await WhenFewerRunAsync(running, count + spare);

        // The measurement begins after the last job's start, so it includes that job's load.
        using var measuring = new CancellationTokenSource();
        var first = await Task.WhenAny(WhenFewerRunAsync(running, count), whenIdleAsync(measuring.Token));
        await measuring.CancelAsync();
        await first;
    }
}
