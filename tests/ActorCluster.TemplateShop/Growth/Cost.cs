namespace ActorCluster.TemplateShop.Growth;

/// <summary>What a job has cost the whole process: the node, the workers and the caller.</summary>
/// <param name="ProcessorMs">The processor time.</param>
/// <param name="Megabytes">The bytes that were allocated.</param>
/// <param name="Seconds">The time on the clock.</param>
internal sealed record Cost(double ProcessorMs, double Megabytes, double Seconds)
{
    public static async Task<Cost> OfAsync(Func<Task> job)
    {
        GC.Collect();
        var time = Environment.CpuUsage.TotalTime;
        var bytes = GC.GetTotalAllocatedBytes(precise: true);
        var began = TimeProvider.System.GetTimestamp();
        await job();
        return new(
            (Environment.CpuUsage.TotalTime - time).TotalMilliseconds,
            (GC.GetTotalAllocatedBytes(precise: true) - bytes) / 1e6,
            TimeProvider.System.GetElapsedTime(began).TotalSeconds);
    }
}
