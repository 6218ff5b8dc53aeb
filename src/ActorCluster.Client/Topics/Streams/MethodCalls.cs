using System.Reflection;
using System.Reflection.Emit;

namespace ActorCluster.Client;

/// <summary>Finds out what the code of a method calls.</summary>
internal static class MethodCalls
{
    public static bool Includes(MethodBase caller, MethodInfo callee) => CalleesOf(caller).Any(callee.HasSameMetadataDefinitionAs);

    /// <summary>Whether it calls a method of this name with a <c>dynamic</c> target or argument.</summary>
    public static bool IncludesDynamic(MethodBase caller, string name) =>
        Operands(caller, OpCodes.Ldstr, caller.Module.ResolveString).Contains(name)
        && CalleesOf(caller).Any(callee => callee.DeclaringType?.FullName == "Microsoft.CSharp.RuntimeBinder.Binder");

    private static IEnumerable<MethodBase> CalleesOf(MethodBase caller)
    {
        var ofType = caller.DeclaringType!.GetGenericArguments();
        var ofMethod = caller.IsGenericMethod ? caller.GetGenericArguments() : null;
        return new[] { OpCodes.Call, OpCodes.Callvirt }
            .SelectMany(call => Operands(caller, call, token => caller.Module.ResolveMethod(token, ofType, ofMethod)));
    }

    private static IEnumerable<T> Operands<T>(MethodBase method, OpCode instruction, Func<int, T?> resolve)
        where T : class
    {
        var code = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        return Enumerable.Range(0, Math.Max(0, code.Length - sizeof(int)))
            .Where(at => code[at] == instruction.Value)
            .Select(at => TryResolve(BitConverter.ToInt32(code, at + 1)))
            .OfType<T>();

        T? TryResolve(int token)
        {
            try
            {
                return resolve(token);
            }
            catch (Exception cause) when (cause is ArgumentException or BadImageFormatException)
            {
                // The byte was a part of an operand, and no instruction.
                return null;
            }
        }
    }
}
