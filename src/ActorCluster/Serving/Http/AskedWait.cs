using Microsoft.AspNetCore.Http;

namespace ActorCluster.Http;

/// <summary>Marks a request whose caller has asked to wait for something. Its duration says nothing about the node.</summary>
internal sealed class AskedWait
{
    private static readonly AskedWait s_mark = new();

    public static void Note(HttpContext context) => context.Features.Set(s_mark);

    public static TimeSpan Note(HttpContext context, TimeSpan wait)
    {
        if (wait > TimeSpan.Zero)
        {
            Note(context);
        }

        return wait;
    }
}
