using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;

namespace ActorCluster.ReadModels.Projecting;

/// <summary>
/// Waits for an <c>async void</c> method of a projection. Otherwise it would write after its transaction, and an exception of it would end
/// the process, at every node. Such a method reports its end and its exception only to the synchronisation context.
/// </summary>
internal sealed class AsyncVoidCall : SynchronizationContext
{
    private readonly TaskCompletionSource _ended = new();
    private int _running = 1;
    private Exception? _failure;

    public static bool IsNeededFor(Delegate method) => method.Method.IsDefined(typeof(AsyncStateMachineAttribute), inherit: false);

    public static void Run(Action method)
    {
        var call = new AsyncVoidCall();
        call.RunPart(method);
        call._ended.Task.Wait();
        if (call._failure is { } failure)
        {
            ExceptionDispatchInfo.Throw(failure);
        }
    }

    public override void OperationStarted() => Interlocked.Increment(ref _running);

    public override void OperationCompleted()
    {
        if (Interlocked.Decrement(ref _running) == 0)
        {
            _ended.TrySetResult();
        }
    }

    public override void Post(SendOrPostCallback d, object? state)
    {
        OperationStarted();
        ThreadPool.QueueUserWorkItem(_ => RunPart(() => d(state)));
    }

    private void RunPart(Action part)
    {
        var before = Current;
        SetSynchronizationContext(this);
        try
        {
            part();
        }
        catch (Exception cause) when (!_ended.Task.IsCompleted)
        {
            Interlocked.CompareExchange(ref _failure, cause, null);
        }
        finally
        {
            SetSynchronizationContext(before);
            OperationCompleted();
        }
    }
}
