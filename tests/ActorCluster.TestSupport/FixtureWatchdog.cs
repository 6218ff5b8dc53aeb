namespace ActorCluster.TestSupport;

/// <summary>Aborts a run that hangs outside any test: in the start or the end of a fixture.</summary>
internal sealed class FixtureWatchdog : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(GuardedTestCase.DefaultTimeoutMinutes);

    private readonly Timer _timer;
    private int _running;
    private string _lastTest = "the start";

    public FixtureWatchdog() => _timer = new Timer(_ => Check(), null, Limit, Limit);

    public void TestStarted() => Interlocked.Increment(ref _running);

    public void TestEnded(string name)
    {
        _lastTest = name;
        _timer.Change(Limit, Limit);
        Interlocked.Decrement(ref _running);
    }

    public void Dispose() => _timer.Dispose();

    private void Check()
    {
        if (Volatile.Read(ref _running) == 0 && !System.Diagnostics.Debugger.IsAttached)
        {
            Environment.FailFast($"A fixture hangs: no test has run for {Limit.TotalMinutes} minutes after {_lastTest}.");
        }
    }
}
