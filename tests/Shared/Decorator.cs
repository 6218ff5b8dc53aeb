using System.Collections.Concurrent;
using System.Reflection;
using ActorCluster.Client;

namespace ActorCluster.Tests.Harness;

/// <summary>Wraps a cluster and its topics as an application's decorator does, and notes the name of each call.</summary>
internal class Decorator : DispatchProxy
{
    private object? _inner;
    private ConcurrentQueue<string> _calls = [];

    public static T Around<T>(T inner, ConcurrentQueue<string> calls)
    {
        var proxy = Create<T, Decorator>();
        var decorator = (proxy as Decorator)!;
        decorator._inner = inner;
        decorator._calls = calls;
        return proxy;
    }

    protected override object? Invoke(MethodInfo? method, object?[]? args)
    {
        _calls.Enqueue(method!.Name);
        var result = method.Invoke(_inner, BindingFlags.DoNotWrapExceptions, binder: null, args, culture: null);
        return result is ITopicsClient topics ? Around(topics, _calls) : result;
    }
}
