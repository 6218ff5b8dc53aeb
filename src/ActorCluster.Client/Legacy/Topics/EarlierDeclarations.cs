namespace ActorCluster.Client.Legacy.Topics;

/// <summary>Up to release 0.8, a node refuses a declaration with ignored types. The member then acknowledges those events itself.</summary>
internal static class EarlierDeclarations
{
    public static async Task<bool> SendAsync(MemberDeclaration declaration, Func<MemberDeclaration, Task<bool>> send)
    {
        try
        {
            return await send(declaration).ConfigureAwait(false);
        }
        catch (ActorClusterException refused) when (refused.Code == ErrorCodes.Invalid && declaration.IgnoredTypes is not null)
        {
            return await send(declaration with { IgnoredTypes = null }).ConfigureAwait(false);
        }
    }
}
