using System.Runtime.CompilerServices;
using Xunit;

namespace ActorCluster.Tests.Runtime;

public sealed class SignalsTests
{
    private readonly Signals _signals = new();

    [Fact]
    public void A_name_without_news_is_forgotten_with_its_last_caller()
    {
        var name = TakeAndDispose();
        GC.Collect();

        Assert.False(name.IsAlive);
    }

    [Fact]
    public void A_caller_that_leaves_takes_no_news_from_others()
    {
        var raised = _signals.Next("a");
        _signals.Raise("a");
        using var staying = _signals.Next("a");
        raised.Dispose();
        _signals.Next("a").Dispose();
        _signals.Raise("a");

        Assert.True(staying.WaitAsync(Timeout.InfiniteTimeSpan, TimeProvider.System, default).IsCompletedSuccessfully);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference TakeAndDispose()
    {
        var name = new string('x', 3);
        _signals.Next(name).Dispose();
        return new WeakReference(name);
    }
}
