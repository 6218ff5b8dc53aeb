using System.Threading.Channels;
using Xunit;

namespace ActorCluster.Core.Tests.TestSupport;

public sealed class LanesTests
{
    private readonly Channel<TaskCompletionSource> _measurements = Channel.CreateUnbounded<TaskCompletionSource>();
    private readonly TaskCompletionSource[] _starts = [new(), new(), new()];
    private readonly TaskCompletionSource<int>[] _ends = [new(), new(), new()];

    [Fact]
    public async Task On_busy_cores_a_job_starts_when_another_has_ended()
    {
        var all = RunJobsAsync(count: 2, spare: 1);
        await Task.WhenAll(_starts[0].Task, _starts[1].Task);
        await _measurements.Reader.ReadAsync();
        Assert.False(_starts[2].Task.IsCompleted);

        _ends[1].SetResult(1);

        await _starts[2].Task;
        _ends[2].SetResult(2);
        _ends[0].SetResult(0);
        var results = await all;
        Assert.Equal([0, 1, 2], results);
    }

    [Fact]
    public async Task Idle_cores_get_a_job_for_each_spare_lane_and_no_more()
    {
        var all = RunJobsAsync(count: 1, spare: 1);

        (await _measurements.Reader.ReadAsync()).SetResult();

        await _starts[1].Task;
        Assert.False(_measurements.Reader.TryPeek(out _));
        _ends[0].SetResult(0);
        var next = await _measurements.Reader.ReadAsync();
        Assert.False(_starts[2].Task.IsCompleted);
        next.SetResult();
        await _starts[2].Task;
        _ends[1].SetResult(1);
        _ends[2].SetResult(2);
        await all;
    }

    private Task<int[]> RunJobsAsync(int count, int spare) =>
        new Lanes(count, spare, WhenIdleAsync).RunAsync(Enumerable.Range(0, _starts.Length).Select(JobOf));

    private Func<Task<int>> JobOf(int number) => () =>
    {
        _starts[number].SetResult();
        return _ends[number].Task;
    };

    private Task WhenIdleAsync(CancellationToken stop)
    {
        var idle = new TaskCompletionSource();
        Assert.True(_measurements.Writer.TryWrite(idle));
        return idle.Task.WaitAsync(stop);
    }
}
