using System.Collections.Concurrent;
using System.Diagnostics;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.TestSupport;

/// <summary>Measures each class from its start to its end. xUnit's own figures leave out the fixtures.</summary>
internal sealed class DurationRecorder(IMessageSink next, Tier tier) : LongLivedMarshalByRefObject, IMessageSink
{
    private readonly ConcurrentDictionary<string, long> _startedAt = [];

    public static bool IsWanted => Environment.GetEnvironmentVariable("DURATIONS") == "record";

    public bool OnMessage(IMessageSinkMessage message)
    {
        if (message is ITestClassStarting starting)
        {
            _startedAt[starting.TestClass.Class.Name] = Stopwatch.GetTimestamp();
        }
        else if (message is ITestClassFinished { TestsFailed: 0, TestsSkipped: 0, TestClass.Class.Name: var name })
        {
            ClassDurations.Write(tier.IsLong, name, Stopwatch.GetElapsedTime(_startedAt[name]));
        }

        return next.OnMessage(message);
    }
}
