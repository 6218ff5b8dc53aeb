using System.Runtime.InteropServices;

namespace ActorCluster.Store;

/// <summary>A native object that is freed after its last user, so that a reader on another thread never touches freed memory.</summary>
internal abstract class NativeHandle() : SafeHandle(0, ownsHandle: true)
{
    public override bool IsInvalid => handle == 0;

    /// <exception cref="ObjectDisposedException">The object is already freed.</exception>
    public Use Hold()
    {
        var isHeld = false;
        DangerousAddRef(ref isHeld);
        return new(this);
    }

    internal readonly struct Use(NativeHandle owner) : IDisposable
    {
        public nint Pointer => owner.handle;

        public void Dispose() => owner.DangerousRelease();
    }
}
